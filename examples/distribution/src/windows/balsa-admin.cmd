@echo off
rem SPDX-License-Identifier: Apache-2.0
rem Administers running hosts.
setlocal DisableDelayedExpansion
call "%~dp0lib.cmd"
if errorlevel 1 exit /b 1
if "%~1"=="--version" (
  echo balsa-admin %BALSA_VERSION%
  exit /b 0
)
"%BALSA_JAVA%" -XX:TieredStopAtLevel=1 --enable-native-access=ALL-UNNAMED -Dorg.slf4j.simpleLogger.defaultLogLevel=off %BALSA_JAVA_OPTS% -cp "%BALSA_ROOT%\lib\*" dev.balsa.admin.AdminTool %*
exit /b %errorlevel%

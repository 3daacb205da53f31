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
rem The optimizing compiler must compile the cipher early, or a backup over TLS is many times slower.
set BALSA_COMPILER=-XX:CompileThresholdScaling=5 -XX:CompileCommand=quiet "-XX:CompileCommand=CompileThresholdScaling,com.sun.crypto.provider.*::*,0.02"
rem A short command would only lose time to it. Later words can hold JSON, which cmd cannot compare.
if "%~1"=="status" set BALSA_COMPILER=-XX:TieredStopAtLevel=1
"%BALSA_JAVA%" %BALSA_COMPILER% --enable-native-access=ALL-UNNAMED -Dorg.slf4j.simpleLogger.defaultLogLevel=off %BALSA_JAVA_OPTS% -cp "%BALSA_ROOT%\lib\*" dev.balsa.admin.AdminTool %*
exit /b %errorlevel%

@echo off
rem SPDX-License-Identifier: Apache-2.0
rem Inspects and recovers a member's write-ahead log.
setlocal DisableDelayedExpansion
call "%~dp0lib.cmd"
if errorlevel 1 exit /b 1
if "%~1"=="--version" (
  echo wal %BALSA_VERSION%
  exit /b 0
)
"%BALSA_JAVA%" -Dorg.slf4j.simpleLogger.defaultLogLevel=off %BALSA_JAVA_OPTS% -cp "%BALSA_ROOT%\lib\*" dev.balsa.raft.wal.tool.WalTool %*
exit /b %errorlevel%

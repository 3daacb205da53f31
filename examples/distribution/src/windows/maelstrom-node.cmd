@echo off
rem SPDX-License-Identifier: Apache-2.0
rem A node that Maelstrom drives by messages on its standard input and output.
setlocal DisableDelayedExpansion
call "%~dp0lib.cmd"
if errorlevel 1 exit /b 1
if "%~1"=="--version" (
  echo maelstrom-node %BALSA_VERSION%
  exit /b 0
)
set "BALSA_MAIN=Main"
if "%~1"=="--typed" set "BALSA_MAIN=example.LinKv"
"%BALSA_JAVA%" -XX:TieredStopAtLevel=1 -Xmx512m -Dorg.slf4j.simpleLogger.defaultLogLevel=error %BALSA_JAVA_OPTS% -cp "%BALSA_ROOT%\lib\*" dev.balsa.raft.maelstrom.%BALSA_MAIN% %*
exit /b %errorlevel%

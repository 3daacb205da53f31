@echo off
rem SPDX-License-Identifier: Apache-2.0
rem Runs Maelstrom's workloads and checks histories.
setlocal DisableDelayedExpansion
call "%~dp0lib.cmd"
if errorlevel 1 exit /b 1
if "%~1"=="--version" (
  echo maelstrom %BALSA_VERSION%
  exit /b 0
)
"%BALSA_JAVA%" %BALSA_JAVA_OPTS% -cp "%BALSA_ROOT%\lib\*" dev.balsa.raft.harness.Main %*
exit /b %errorlevel%

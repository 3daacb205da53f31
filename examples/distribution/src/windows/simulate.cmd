@echo off
rem SPDX-License-Identifier: Apache-2.0
rem Runs the deterministic simulator.
setlocal DisableDelayedExpansion
call "%~dp0lib.cmd"
if errorlevel 1 exit /b 1
if "%~1"=="--version" (
  echo simulate %BALSA_VERSION%
  exit /b 0
)
"%BALSA_JAVA%" "@%BALSA_ROOT%\conf\simulate.options" -Dbalsa.simulate=bin\simulate %BALSA_JAVA_OPTS% -cp "%BALSA_ROOT%\lib\*" dev.balsa.raft.simulator.tool.Simulate %*
exit /b %errorlevel%

@echo off
rem SPDX-License-Identifier: Apache-2.0
rem One member of a key-value cluster, in the foreground.
setlocal DisableDelayedExpansion
call "%~dp0lib.cmd"
if errorlevel 1 exit /b 1
"%BALSA_JAVA%" %BALSA_JAVA_OPTS% -cp "%BALSA_ROOT%\lib\*" "@%BALSA_ROOT%\conf\balsa-kv.options" %*
exit /b %errorlevel%

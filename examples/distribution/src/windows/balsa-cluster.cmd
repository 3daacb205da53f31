@echo off
rem SPDX-License-Identifier: Apache-2.0
rem A local cluster of balsa-kv members.
setlocal DisableDelayedExpansion
call "%~dp0lib.cmd"
if errorlevel 1 exit /b 1
"%BALSA_JAVA%" -XX:TieredStopAtLevel=1 --enable-native-access=ALL-UNNAMED "-Dbalsa.kv=%BALSA_ROOT%\conf\balsa-kv.options" -cp "%BALSA_ROOT%\lib\*" dev.balsa.examples.kv.launcher.ClusterCommand %*
exit /b %errorlevel%

@echo off
rem SPDX-License-Identifier: Apache-2.0
rem Shared by the launchers. Sets BALSA_ROOT, BALSA_VERSION and BALSA_JAVA, or fails unless there is Java 25 or newer.
rem Paths are always quoted, because they may hold spaces, ampersands and parentheses.
set "BALSA_ROOT=%~dp0.."
rem The file has no line end, so Wine's "set /p" would cut off its last character.
for /f "usebackq delims=" %%v in ("%BALSA_ROOT%\RELEASE") do set "BALSA_VERSION=%%v"
rem Otherwise a java.exe in the working directory would come before the one on the PATH.
set NoDefaultCurrentDirectoryInExePath=1
set BALSA_JAVA=java.exe
if not defined JAVA_HOME goto check
set "BALSA_JAVA=%JAVA_HOME:"=%\bin\java.exe"

:check
rem Loads a class without running it, which an older Java cannot.
"%BALSA_JAVA%" --dry-run -cp "%BALSA_ROOT%\lib\*" dev.balsa.raft.wal.tool.WalTool >nul 2>&1
if %errorlevel% equ 0 exit /b 0
echo "%BALSA_JAVA%" is missing or cannot run Balsa; install a JRE, 25 or newer, or point JAVA_HOME at one 1>&2
exit /b 1

<#
.SYNOPSIS
Installs or upgrades the sleap-rtc binary from a folder or a URL. Needs Windows 10 or later on x64.
.EXAMPLE
deno task compile; .\install.ps1 -From dist
.PARAMETER Version
Version to install (default: the latest).
.PARAMETER To
Installation folder. Only the default folder is added to your PATH.
.PARAMETER From
The output of `deno task compile`, a release folder, or a GitHub releases page.
#>
param(
    [string]$Version = 'latest',
    [string]$To = (Join-Path $env:LOCALAPPDATA 'Programs\sleap-rtc'),
    [string]$From = '' # Set by the release workflow
)

$ErrorActionPreference = 'Stop'
# Windows PowerShell 5.1 downloads many times slower while it draws its progress.
$ProgressPreference = 'SilentlyContinue'
[Net.ServicePointManager]::SecurityProtocol = [Net.SecurityProtocolType]::Tls12

if (-not $From) { throw 'Add -From with a folder or URL. After `deno task compile`, use -From dist.' }
$isUrl = $From.Contains('://')
$Version = $Version.TrimStart('v')
$work = Join-Path ([IO.Path]::GetTempPath()) ([IO.Path]::GetRandomFileName())

# Copies a file of a release to $work, and returns its path there.
function Get-ReleaseFile([string]$release, [string]$name) {
    $file = Join-Path $work $name
    if ($isUrl) { Invoke-WebRequest -UseBasicParsing -Uri "$release/$name" -OutFile $file }
    else { Copy-Item -LiteralPath (Join-Path $release $name) -Destination $file }
    $file
}

function Test-Release([string]$release) {
    try { [bool](Get-ReleaseFile $release 'SHA256SUMS') } catch { $false }
}

# Not Get-FileHash: PowerShell 5.1 cannot find it if it inherits the PSModulePath of PowerShell 7.
function Get-Sha256([string]$file) {
    $digest = [Security.Cryptography.SHA256]::Create().ComputeHash([IO.File]::ReadAllBytes($file))
    [BitConverter]::ToString($digest).Replace('-', '')
}

# Verifies the archive of a release, and unpacks its binary to $work.
function Expand-Release([string]$release) {
    $archive = 'sleap-rtc-windows-x64.tar.gz'
    Write-Output "Fetching $release/$archive"
    $line = Get-Content (Get-ReleaseFile $release 'SHA256SUMS') | Where-Object { $_.EndsWith("  $archive") }
    if (-not $line) { throw "$release/SHA256SUMS does not list $archive. Check -From." }
    $file = Get-ReleaseFile $release $archive
    if ((Get-Sha256 $file) -ne $line.Split(' ')[0]) {
        throw "$archive does not match its SHA-256 checksum. Nothing was installed. Try again."
    }
    tar.exe -xzf $file -C $work
    if ($LASTEXITCODE -ne 0) { throw "tar.exe could not unpack $archive (see above)." }
}

# Releases before 0.4.0 have no notices.
function Copy-Notices([string]$source, [string]$destination) {
    if (Test-Path -LiteralPath $source) { Copy-Item -LiteralPath $source -Destination $destination }
    elseif (Test-Path -LiteralPath $destination) { Remove-Item -LiteralPath $destination }
}

# Copies the binary that `deno task compile` wrote to $From to $work.
function Copy-Compiled {
    $name = "sleap-rtc-$($Version -replace '^latest$', '*')-x86_64-pc-windows-msvc.exe"
    $found = @(Get-ChildItem -LiteralPath $From -Filter $name)
    if ($found.Count -eq 0) { throw "$From contains no $name. Build it with: deno task compile. Without access to Deno's downloads, install with npm or uv: see docs/install.md." }
    if ($found.Count -gt 1) { throw "$From contains several versions. Choose one with -Version: $found" }
    Copy-Item -LiteralPath $found[0].FullName -Destination (Join-Path $work 'sleap-rtc.exe')
    Copy-Notices "$($found[0].FullName).NOTICES.txt" (Join-Path $work 'NOTICES.txt')
}

New-Item -ItemType Directory -Path $work | Out-Null
try {
    if (-not $isUrl -and -not (Test-Release $From)) { Copy-Compiled }
    elseif ($Version -ne 'latest') { Expand-Release "$From/download/v$Version" }
    elseif (Test-Release "$From/latest/download") { Expand-Release "$From/latest/download" }
    else { Expand-Release $From }

    $said = & (Join-Path $work 'sleap-rtc.exe') version
    if ($LASTEXITCODE -ne 0) { throw 'The new sleap-rtc does not run on this computer (see above).' }

    New-Item -ItemType Directory -Force -Path $To | Out-Null
    $binary = Join-Path $To 'sleap-rtc.exe'
    # Windows lets nobody write over a program that runs, but move it.
    if (Test-Path $binary) { Move-Item -Force -Path $binary -Destination "$binary.old" }
    Move-Item -Path (Join-Path $work 'sleap-rtc.exe') -Destination $binary
    Copy-Notices (Join-Path $work 'NOTICES.txt') "$binary.NOTICES.txt"
    Write-Output "Installed $($said | Select-Object -First 1) as $binary"

    if ($PSBoundParameters.ContainsKey('To')) { return }
    $path = [Environment]::GetEnvironmentVariable('Path', 'User')
    if ("$path".Split(';') -notcontains $To) {
        [Environment]::SetEnvironmentVariable('Path', "$path;$To".TrimStart(';'), 'User')
        Write-Output 'The folder was added to your PATH. Open a new terminal to use it.'
    }
} finally {
    Remove-Item -Recurse -Force -Path $work
}

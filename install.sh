#!/bin/sh
# Installs or upgrades the sleap-rtc binary from a folder or a URL.
#
#   deno task compile && sh install.sh --from dist
#   sh install.sh --from https://lab.example.org/sleap-rtc --to /usr/local/bin
set -eu

usage() {
  cat <<'HELP'
Usage: install.sh --from FOLDER|URL [--version VERSION] [--to FOLDER]

  --from FOLDER|URL  The output of `deno task compile`, a release folder, or a GitHub releases page
  --version VERSION  Version to install (default: the latest)
  --to FOLDER        Installation folder (default: ~/.local/bin)
HELP
}

fail() {
  echo "Error: $1" >&2
  exit 1
}

fail_without_binary() {
  fail "$1
Without a binary, or access to Deno's downloads, run this in a clone of the repository:
  npm install -g \"git+file://\$PWD\""
}

# Sets this computer's name in a release ($system) and in `deno compile` ($target).
find_system() {
  kernel=$(uname -s)
  machine=$(uname -m)
  case $kernel in
    Linux)
      glibc=$(getconf GNU_LIBC_VERSION 2>/dev/null) ||
        fail "sleap-rtc needs a Linux with glibc. On Alpine, run it in a Debian container."
      case $glibc in
        'glibc 2.'[0-9] | 'glibc 2.1'[0-9] | 'glibc 2.2'[0-6])
          fail "sleap-rtc needs glibc 2.27 or newer, but this system has $glibc. Run it in a container."
          ;;
      esac
      system=linux target=unknown-linux-gnu
      ;;
    Darwin)
      system=macos target=apple-darwin
      # A shell that runs translated says x86_64 on an Apple chip, too.
      if [ "$(sysctl -n sysctl.proc_translated 2>/dev/null)" = 1 ]; then machine=arm64; fi
      ;;
    *) fail "This script supports Linux and macOS, not $kernel. On Windows, run install.ps1." ;;
  esac
  case $machine in
    x86_64 | amd64) system=$system-x64 target=x86_64-$target ;;
    aarch64 | arm64) system=$system-arm64 target=aarch64-$target ;;
    *) fail "sleap-rtc supports x86_64 and arm64, not $machine." ;;
  esac
}

# Copies the file $2 from the folder or URL $1 to $work.
fetch() {
  if [ -d "$1" ]; then
    cp -- "$1/$2" "$work/$2"
  elif command -v curl >/dev/null 2>&1; then
    curl --fail --silent --show-error --location --retry 2 --output "$work/$2" "$1/$2"
  elif command -v wget >/dev/null 2>&1; then
    wget --quiet --tries=3 --output-document="$work/$2" "$1/$2"
  else
    echo "Downloads need curl or wget. Install one of them." >&2
    return 1
  fi
}

# Prints the SHA-256 of the file $1.
digest_of() {
  if command -v sha256sum >/dev/null 2>&1; then
    sha256sum "$1"
  elif command -v shasum >/dev/null 2>&1; then
    shasum -a 256 "$1"
  else
    fail "Verifying the download needs sha256sum or shasum. Install one of them."
  fi | cut -d ' ' -f 1
}

# Verifies the archive of the release at $1, and unpacks its binary to $work.
unpack_release() {
  archive=sleap-rtc-$system.tar.gz
  echo "Fetching $1/$archive"
  for name in SHA256SUMS "$archive"; do
    fetch "$1" "$name" ||
      fail_without_binary "Could not fetch $1/$name. Check --from, --version and the network."
  done
  wanted=$(sed -n "s/^\([0-9a-f]\{64\}\)  $archive\$/\1/p" "$work/SHA256SUMS")
  [ -n "$wanted" ] || fail "$1/SHA256SUMS does not list $archive. Check --from."
  [ "$(digest_of "$work/$archive")" = "$wanted" ] ||
    fail "$archive does not match its SHA-256 checksum. Nothing was installed. Try again."
  tar -xzf "$work/$archive" -C "$work" sleap-rtc
  # Releases before 0.4.0 have no notices.
  case $(tar -tzf "$work/$archive") in
    *NOTICES.txt*) tar -xzf "$work/$archive" -C "$work" NOTICES.txt ;;
  esac
}

# Copies the binary that `deno task compile` wrote to $from to $work.
copy_compiled() {
  if [ "$version" = latest ]; then
    set -- "$from"/sleap-rtc-*-"$target"
  else
    set -- "$from/sleap-rtc-$version-$target"
  fi
  [ -f "$1" ] || fail_without_binary "$1 does not exist. Build it with: deno task compile"
  [ $# = 1 ] || fail "$from contains several versions. Choose one with --version: $*"
  cp -- "$1" "$work/sleap-rtc"
  [ ! -f "$1.NOTICES.txt" ] || cp -- "$1.NOTICES.txt" "$work/NOTICES.txt"
}

# Explains why the binary did not start.
fail_to_run() {
  # shellcheck disable=SC3045 # dash, bash and BusyBox all have -v
  limit_kb=$(ulimit -v)
  if [ "$limit_kb" != unlimited ] && [ "$limit_kb" -lt 67108864 ]; then
    echo "Virtual memory is limited to $((limit_kb / 1048576)) GB, and sleap-rtc reserves up to 64 GB without using it." >&2
    echo "Run \`ulimit -v unlimited\`, or use a computer without this limit." >&2
  fi
  fail "The new sleap-rtc does not run on this computer (see above). Nothing in $to was changed."
}

# macOS refuses to run a quarantined binary that Apple has not notarized. A browser quarantines its
# downloads, and tar and cp pass that on to the file $1.
lift_quarantine() {
  [ "$kernel" = Darwin ] && xattr -p com.apple.quarantine "$1" >/dev/null 2>&1 || return 0
  xattr -d com.apple.quarantine "$1" ||
    fail "Cannot remove macOS's quarantine from the new sleap-rtc. Give --from the release's URL."
  echo "Removed macOS's quarantine from the new sleap-rtc"
}

# Prints the first of the given files that exists in the home folder, or else the last.
first_startup_file() {
  for name in "$@"; do [ ! -f "${HOME:-}/$name" ] || break; done
  # shellcheck disable=SC2088 # This is text for the user.
  echo "~/$name"
}

# Explains how to put the folder $1 on PATH in the user's shell.
advise_path() {
  quoted="'$(printf '%s\n' "$1" | sed "s/'/'\\\\''/g")'"
  line="export PATH=$quoted:\"\$PATH\""
  shell=${SHELL:-sh}
  case ${shell##*/}:$kernel in
    zsh:*) file=${ZDOTDIR:-'~'}/.zshrc ;;
    # A Mac's terminal starts login shells, which read only the first of these files that exists.
    bash:Darwin) file=$(first_startup_file .bash_profile .bash_login .profile) ;;
    bash:*) file=$(first_startup_file .bashrc) ;;
    fish:*) file=${XDG_CONFIG_HOME:-'~/.config'}/fish/config.fish line="set -gx PATH $quoted \$PATH" ;;
    csh:* | tcsh:*) file=$(first_startup_file .tcshrc .cshrc) line="setenv PATH $quoted:\"\$PATH\"" ;;
    *) file=$(first_startup_file .profile) ;;
  esac
  printf 'That folder is not on PATH. Run this line, and add it to %s:\n  %s\n' "$file" "$line"
}

# All is in a function, so that a script that arrives in part does nothing.
main() {
  version=latest
  to=${HOME:-}/.local/bin
  from='' # Set by the release workflow
  while [ $# -gt 0 ]; do
    case $1 in
      --help | -h) usage && exit ;;
      --version | --to | --from) [ $# -gt 1 ] || fail "$1 needs a value. See --help." ;;
      *) fail "Unknown option $1. See --help." ;;
    esac
    case $1 in
      --version) version=${2#v} ;;
      --to) to=$2 ;;
      --from) from=${2%/} ;;
    esac
    shift 2
  done
  case $from in
    '') fail "Add --from with a folder or URL. After \`deno task compile\`, use --from dist." ;;
    *://*) ;;
    *) [ -d "$from" ] || fail_without_binary "$from is not a folder or URL. Build with: deno task compile" ;;
  esac

  find_system
  work=$(mktemp -d)
  new=
  trap 'rm -rf "$work" ${new:+"$new"}' EXIT
  trap 'exit 130' HUP INT TERM

  if [ -d "$from" ] && [ ! -f "$from/SHA256SUMS" ]; then
    copy_compiled
  elif [ "$version" != latest ]; then
    unpack_release "$from/download/v$version"
  elif [ ! -d "$from" ] && fetch "$from/latest/download" SHA256SUMS 2>/dev/null; then
    unpack_release "$from/latest/download"
  else
    unpack_release "$from"
  fi

  if ! mkdir -p "$to" || [ ! -w "$to" ]; then
    fail "Cannot write to $to. Choose another folder with --to."
  fi
  # Beside its place, so that the old one is there until the new one is whole and runs.
  new=$to/.sleap-rtc-$$
  cp "$work/sleap-rtc" "$new"
  chmod 755 "$new"
  lift_quarantine "$new"
  said=$("$new" version) || fail_to_run
  mv -f "$new" "$to/sleap-rtc"
  rm -f "$to/sleap-rtc.NOTICES.txt"
  [ ! -f "$work/NOTICES.txt" ] || cp "$work/NOTICES.txt" "$to/sleap-rtc.NOTICES.txt"
  echo "Installed $(echo "$said" | head -n 1) as $to/sleap-rtc"
  folder=$(CDPATH='' cd -- "$to" && pwd)
  case :$PATH: in
    *:"$to":* | *:"$folder":*) ;;
    *) advise_path "$folder" ;;
  esac
}

main "$@"

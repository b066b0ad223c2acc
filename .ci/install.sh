# shellcheck shell=bash
# Installs what .ci/run and .ci/full need. Each function does little if its tools are there.

tools=${XDG_CACHE_HOME:-$HOME/.cache}/sleap-rtc-ci
PATH=${work:?}/bin:$PATH:/usr/sbin

install_packages() {
  local package missing=()
  for package in "$@"; do
    [ "$(dpkg-query -Wf '${db:Status-Status}' "$package" 2>&1)" = installed ] || missing+=("$package")
  done
  [ ${#missing[@]} -gt 0 ] || return 0
  [ -e "$work/apt-updated" ] || as_root apt-get update -qq
  touch "$work/apt-updated"
  as_root env DEBIAN_FRONTEND=noninteractive \
    apt-get install -y -qq --no-install-recommends "${missing[@]}" >/dev/null
}

install_basics() {
  # Without these, some quick tests would be skipped.
  install_packages bubblewrap curl gcc git libc6-dev procps python3-venv
  # Deno goes on PATH, because npx takes a second to start each time.
  local deno python
  deno=$(npx -y deno@2.9.10 eval 'console.log(Deno.execPath())')
  mkdir "$work/bin"
  ln -s "$deno" "$work/bin/deno"
  # This uv is used even if the machine has another.
  [ -x "$tools/uv/bin/pip" ] || /usr/bin/python3 -m venv "$tools/uv"
  "$tools/uv/bin/pip" install --quiet --disable-pip-version-check uv==0.14.1
  ln -s "$tools/uv/bin/uv" "$work/bin/uv"
  # Many tests start Python, and a shim of pyenv takes several times as long as Python itself.
  python=$(install_python "$(<.python-version)")
  printf '#!/bin/sh\nexec %q "$@"\n' "$python" >"$work/bin/python3"
  chmod +x "$work/bin/python3"
}

# Prints the path of an optimized Python: `install_python VERSION`. uv downloads Pythons from GitHub,
# so conda-forge serves machines that reach only package mirrors.
install_python() {
  local conda=$tools/python-$1
  if command -v micromamba >/dev/null; then
    [ -x "$conda/bin/python" ] ||
      micromamba create --quiet --yes --prefix "$conda" --channel conda-forge "python=$1" >&2
    echo "$conda/bin/python"
  else
    local -x UV_PYTHON_INSTALL_DIR=$tools/uv-python
    uv python install --quiet --no-bin "$1"
    uv python find --managed-python "$1"
  fi
}

# `create_venv FOLDER VERSION` keeps an environment that has that version of Python.
create_venv() {
  [[ $("$1/bin/python" --version 2>&1) == "Python $2."* ]] ||
    uv venv --quiet --clear --python "$(install_python "$2")" "$1"
}

# Installs the Python and the packages that `trainer install` takes.
install_sleap() {
  local tested=lib/worker/install/tested
  install_packages libegl1 libfontconfig1 libgl1
  create_venv "$tools/sleap" "$(<"$tested/python.txt")"
  uv pip sync --quiet --compile-bytecode --python "$tools/sleap" \
    --build-constraints "$tested/packages.txt" "$tested/packages.txt"
}

# Installs the working tree as a user would.
install_program() {
  create_venv "$work/installed" "$(<.python-version)"
  uv pip install --quiet --compile-bytecode --reinstall --python "$work/installed" \
    --constraints .ci/python/tools.txt --build-constraints .ci/python/tools.txt ./lib/python
}

# Runs a command with the installed program and the real sleap-nn.
with_programs() {
  SLEAP_RTC_E2E_BIN=$work/installed/bin/sleap-rtc \
    SLEAP_NN=$tools/sleap/bin/sleap-nn SLEAP_PYTHON=$tools/sleap/bin/python "$@"
}

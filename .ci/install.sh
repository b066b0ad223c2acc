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
  local deno
  deno=$(npx -y deno@2.9.6 eval 'console.log(Deno.execPath())')
  mkdir "$work/bin"
  ln -s "$deno" "$work/bin/deno"
  # Many tests start Python, and a shim of pyenv takes several times as long as Python itself.
  printf '#!/bin/sh\nexec /usr/bin/python3 "$@"\n' >"$work/bin/python3"
  chmod +x "$work/bin/python3"
  # This uv is used even if the machine has another.
  [ -x "$tools/uv/bin/pip" ] || python3 -m venv "$tools/uv"
  "$tools/uv/bin/pip" install --quiet --disable-pip-version-check uv==0.13.15
  ln -s "$tools/uv/bin/uv" "$work/bin/uv"
}

# Prefers the distribution's Python, which is optimized, unlike one that pyenv has built.
create_venv() { PATH=/usr/bin:$PATH uv venv --quiet --allow-existing --python '>=3.11,<3.14' "$1"; }

# Creates the environment FOLDER anew with Python VERSION: `replace_venv FOLDER VERSION`. uv
# downloads Pythons from GitHub, so conda-forge serves machines that reach only package mirrors.
replace_venv() {
  local python=$2 conda=$tools/conda-python
  if command -v micromamba >/dev/null; then
    rm -rf "$conda"
    micromamba create --quiet --yes --prefix "$conda" --channel conda-forge "python=$2"
    python=$conda/bin/python
  fi
  UV_PYTHON_INSTALL_DIR=$tools/uv-python uv venv --quiet --clear --python "$python" "$1"
}

# Installs the Python and the packages that `trainer install` takes.
install_sleap() {
  local tested=lib/worker/install/tested version
  version=$(<"$tested/python.txt")
  install_packages libegl1 libfontconfig1 libgl1
  [[ $("$tools/sleap/bin/python" --version 2>&1) == "Python $version."* ]] ||
    replace_venv "$tools/sleap" "$version"
  uv pip sync --quiet --compile-bytecode --python "$tools/sleap" \
    --build-constraints "$tested/packages.txt" "$tested/packages.txt"
}

# Installs the working tree as a user would.
install_program() {
  create_venv "$work/installed"
  uv pip install --quiet --compile-bytecode --reinstall --python "$work/installed" \
    --constraints .ci/python/tools.txt --build-constraints .ci/python/tools.txt ./lib/python
}

# Runs a command with the installed program and the real sleap-nn.
with_programs() {
  SLEAP_RTC_E2E_BIN=$work/installed/bin/sleap-rtc \
    SLEAP_NN=$tools/sleap/bin/sleap-nn SLEAP_PYTHON=$tools/sleap/bin/python "$@"
}

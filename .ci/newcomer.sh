# shellcheck shell=bash
# Runs the README's two commands as a newcomer would: as an ordinary account, in a clone of its own.

workstation=${work:?}/workstation
CLONE='Mes données/sleap-rtc'
# An ordinary caller lends its ID to the account, and so can still signal and delete what it leaves.
account_id=$(id -u)
[ "$account_id" != 0 ] || account_id=60606

# Creates the home FOLDER, with a clone of the working tree and all that its commands download. The
# account then needs none of the caller's proxies, certificates and credentials.
create_home() {
  local clone=$1/$CLONE registry
  registry=$(npm config get registry)
  mkdir -p "$clone"
  printf 'registry=%s\noffline=true\nupdate-notifier=false\n' "$registry" >"$1/.npmrc"
  npm_config_cache=$1/.npm npx -y deno@2.9.10 --version >/dev/null
  NPM_CONFIG_REGISTRY=$registry DENO_DIR=$1/.cache/deno deno install --quiet
  cut -d ' ' -f 3- "$work/tree" | tar -c --verbatim-files-from --files-from - |
    tar -x --no-same-owner -C "$clone"
  (
    cd "$clone" || exit
    # Under a git hook, these would name the caller's repository.
    unset "${!GIT_@}"
    export GIT_CONFIG_GLOBAL=/dev/null GIT_CONFIG_NOSYSTEM=1
    git init --quiet --initial-branch main
    git -c core.compression=0 add --all
    git -c user.name=ann -c user.email=ann@example.org commit --quiet --message 'Copy the working tree'
  )
}

create_workstation() {
  create_home "$workstation/ann"
  mkdir "$workstation/reports"
  chmod 755 "$workstation"
  chown -R "$account_id" "$workstation"
}

# Runs a command in the account's clone. Its test reports become those of the current step.
as_newcomer() {
  local node_prefix status=0
  node_prefix=$(node --print 'path.resolve(process.execPath, "../..")')
  as_root unshare --mount --propagation private \
    "$PWD/.ci/workstation.sh" "$workstation" "$account_id" "$node_prefix" \
    env --chdir "/home/ann/$CLONE" CI=true NO_COLOR=1 DENO_NO_UPDATE_CHECK=1 TEST_REPORTS=/home/reports \
    "TEST_COMMAND=$TEST_COMMAND" ${TEST_SEED:+"TEST_SEED=$TEST_SEED"} "$@" || status=$?
  find "$workstation/reports" -type f -exec install -m 644 -t "$TEST_REPORTS" {} +
  return "$status"
}

# Fails if the account's clone has changed, or if its home has gained more than cached files.
check_home() {
  local added
  (cd "$workstation/ann/$CLONE" && check_tree)
  added=$(
    cd "$workstation/ann" &&
      find . \( -path ./.npm -o -path ./.cache/deno -o -path "./$CLONE" \) -prune -o \
        ! -type d ! -path ./.npmrc -print
  )
  [ -n "$added" ] || return 0
  printf '\nThese files were left in the home folder:\n%s\n' "$added"
  return 1
}

run_newcomers_demo() {
  touch "$work/before-demo"
  as_newcomer npx -y deno@2.9.10 task demo
  # The demo saves its model in the current folder. Those of earlier demos stay.
  find "$workstation/ann/$CLONE" -maxdepth 1 -name 'sleap-rtc-demo-*' -newer "$work/before-demo" \
    -exec rm -r {} +
  check_home
  [ ! -s "$workstation/calls" ] || return 0
  echo "The demo has called no sleep inhibitor, so .ci/workstation.sh no longer imitates a desktop."
  return 1
}

run_newcomers_tests() {
  local status=0
  as_newcomer npx -y deno@2.9.10 task test "$@" || status=$?
  if [ -s "$workstation/calls" ]; then
    echo "The tests have called the machine's own programs. Hide them in tests/support/isolation.ts:"
    cat "$workstation/calls"
    status=1
  fi
  check_home
  return "$status"
}

# shellcheck shell=bash
# Runs and reports the steps of .ci/run and .ci/full. Each sets `script` to its own path first.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
exec </dev/null
export CI=true NO_COLOR=1 DENO_NO_UPDATE_CHECK=1

work=$(mktemp -d)
# Holds each step's log and test reports.
results=$PWD/dist/ci/$(basename "${script:?}")
failed=()
declare -A running repeat

as_root() {
  if [ "$(id -u)" = 0 ]; then
    "$@"
  else
    sudo --non-interactive --preserve-env env "HOME=$HOME" "PATH=$PATH" "$@"
  fi
}

# `start NAME COMMAND...` starts a step in its own process group. `finish NAME` must follow.
start() {
  mkdir -p "$results/$1"
  : >"$results/$1/log"
  set -m
  (
    export TEST_REPORTS=$results/$1 TEST_COMMAND="$script $1"
    TIMEFORMAT='%0R %0U %0S'
    # A failure must end the step, but not the shell that times it.
    set +e
    time {
      (
        set -e
        "${@:2}"
      ) >>"$results/$1/log" 2>&1
    }
  ) 2>"$results/$1/time" &
  running[$1]=$!
  set +m
}

# Prints a step's output until it ends, and adds it to `failed` if it fails.
finish() {
  printf '\n== %s (at %d s)\n' "$1" "$SECONDS"
  tail -n +1 --follow --sleep-interval=0.2 --pid="${running[$1]}" "$results/$1/log" &
  # Bash handles a signal during `wait`, but not during a command in the foreground.
  wait $!
  wait "${running[$1]}" || failed+=("$1")
  unset "running[$1]"
}

# Never call this in a condition, where Bash would ignore the errors inside the step.
step() {
  start "$@"
  finish "$1"
}

# Prints the times of the given steps. The CPU time lacks the processes that outlive their parent.
print_times() {
  local name wall user system total=0
  printf '\n%-16s %8s %8s\n' Step Wall CPU
  for name in "$@"; do
    read -r wall user system <"$results/$name/time"
    printf '%-16s %6d s %6d s\n' "$name" "$wall" $((user + system))
    total=$((total + user + system))
  done
  printf '%-16s %6d s %6d s\n' 'In all' "$SECONDS" "$total"
}

stop_if_failed() { [ ${#failed[@]} = 0 ] || exit 1; }

# Sets the command that repeats a step: this script with the given arguments.
repeat_with() {
  local word
  repeat[$1]=$script
  for word in "${@:2}"; do repeat[$1]+=$(printf ' %q' "$word"); done
}

# Repeats the failures at the end: the list of failed tests if the step has one, or its last lines.
explain() {
  local log=$results/$1/log
  printf '\n== FAILED: %s\n' "$1"
  if grep -aqx 'Failed tests:' "$log"; then
    sed -n '/^Failed tests:$/,$p' "$log"
  else
    tail -n 30 "$log"
  fi
  printf 'Log of the step: %s\nRepeat the step: %s\n' "$log" "${repeat[$1]-$script $1}"
}

# Prints the checksum of each file in the checkout. That includes files that git ignores, such as a
# server's database, but not build output and caches.
list_tree() {
  find . \( -path ./.git -o -path ./dist -o -name __pycache__ -o -name node_modules -o -name .venv \) \
    -prune -o -type f -print0 | xargs -0 cksum | sort
}
list_tree >"$work/tree"

check_tree() {
  local changed
  changed=$(list_tree | comm -3 "$work/tree" - | cut -d ' ' -f 3- | sort -u)
  [ -n "$changed" ] || return 0
  printf '\n== FAILED: the checkout changed during this run. Tests must use temporary folders.\n%s\n' \
    "$changed"
  return 1
}

end() {
  local status=$? name
  for name in "${!running[@]}"; do kill -- "-${running[$name]}" 2>/dev/null || true; done
  rm -rf "$work"
  for name in "${failed[@]}"; do explain "$name"; done
  if [ ${#failed[@]} -gt 0 ]; then
    printf '\n%s failed after %d s, in: %s\n' "$script" "$SECONDS" "${failed[*]}"
    exit 1
  fi
  exit "$status"
}
trap end EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

passed() {
  check_tree
  stop_if_failed
  printf '\n%s passed in %d s\n' "$script" "$SECONDS"
}

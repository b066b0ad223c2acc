#!/bin/sh
# Stands in for our Python programs and hooks, and for the custom command `digest`. It leaves
# sleap-nn's commands to stand_in_sleap_nn.sh. Each result names the digests of the files that it was
# made from. stand_in.ts computes the same results.
day=${0%/trainer/*}

# `-c PROGRAM` comes first. The real client of the warm process finds no server, and starts this
# script for each stage.
if [ "$1" = -c ] || [ "$1" = -Sc ]; then
  program=$2
  shift 2
  case $program in *".warm_client import"*)
    exec python3 -B -c "import sys; sys.executable = sys.argv.pop(1)
$program" "$0" "$@" ;;
  esac
fi
# An order's files become arguments, which is how earlier releases give them.
order=$1 shard= partial=
field() {
  value=${order#*\""$1"\":\"}
  printf %s "${value%%\"*}"
}
# Prints each path of a list on a line.
list() {
  value=${order#*\""$1"\":\[}
  printf '%s\n' "${value%%\],\"*}" | sed 's/^"//; s/"$//; s/","/\n/g'
}
case $order in
  # The stand-in records no frames before its last, so a failed run has none to save.
  *'"only_saves":true'*) exit 1 ;;
  *'"merged":[]'*)
    shift
    while read -r model; do set -- "$@" --model_paths "$model"; done <<END
$(list models)
END
    result=predictions
    case $order in *'"shard":{"index":'*)
      shard=${order#*\"index\":} shard=shard${shard%%,*} result=records ;;
    esac
    set -- predict --data_path "$(field source)" -o "$(field $result)" "$@" ;;
  *'"merged":['*)
    set -- '{"count"' "$(field source)" "$(field predictions)" "$(dirname "$(list merged | head -n 1)")" ;;
  '{"allows_blocks"'*) shift ;;
  '{"index"'*'"video":'*) shift && set -- "$order" "$(field video)" "$(field predictions)" "$@" ;;
  '{"count"'*'"video":'*) set -- "$order" "$(field video)" "$(field predictions)" "$(field shards)" ;;
  '{"range"'*'"source":'*) set -- "$order" "$(field source)" "$(field predictions)" ;;
  '{"file_format"'*) set -- "$(field predictions)" ;;
  '{"folder"'*) set -- "$(field folder)" ;;
esac
case $order in '{"index"'*)
  shard=${order#*:} shard=shard${shard%%,*} video=$2 output=$3
  shift 3
  set -- predict --data_path "$video" -o "$output" "$@" ;;
esac
arguments=" $* "

. "$day/trainer/stand_in_sleap_nn.sh"
fixed_epochs=4 checkpoint_epochs=2 is_bare=1 is_resumable=1 evaluates_after_stop=1
# Our training hook replaces Lightning's exit code.
sigterm_code=143

note() {
  echo "$(date +%s) trainer $1 $source $part" >>"$day/diary"
  echo "$(date +%s.%3N) $$ $1 $source $part $PWD" >>"$day/trainers"
}

# Waits for a share that is away, as a hard NFS mount does.
read_input() {
  source=${1##*/} part=$2
  until sum=$(sha256sum "$1" 2>/dev/null); do sleep 0.5; done
  digest=${sum%% *}
  note started
  [ -e "$day/broken/$source" ] || return 0
  note failed
  echo "Cannot decode $source" >&2
  exit 3
}

# The file that holds an input names a CPU stage, or is empty. A training waits after two epochs.
is_held() {
  [ "$command" != train ] || [ "$1" = .2 ] || return 1
  [ -e "$day/held/$source" ] && [ ! -s "$day/held/$source" ]
}

while_held() { sleep 0.5; }

report() { echo "sleap-rtc: progress {\"phase\":\"$1\",\"done\":$2,\"total\":2,\"unit\":\"frames\"}"; }

begin() {
  if [ "$command" = train ]; then
    read_input "$input" "${type:-trial}/${rate:-default}"
    output=$output/$name weights="$part $digest" checkpoint_name=$(echo "$type" | tr -d _)
    mkdir -p "$output" || exit 1
  else
    read_input "$input" "${shard:-whole}"
    stamp=$digest$(print_given_weights)
    # As in our prediction's loop, SIGINT ends the frames early, and what follows them runs as usual.
    trap is_stopped=1 INT
    report predicting 1
  fi
}

print_weights() { write "$weights $epoch"; }

write_files() { [ ! -e "$day/bulk.bin" ] || cp "$day/bulk.bin" "$output" || exit 1; }

# This new file makes a training fail if the disk has filled up while it was held.
write_results() {
  write "model_config: { head_configs: { $type: {} } }" >"$output/training_config.yaml" || exit 1
}

save_predictions() {
  printf '%-512s' "$partial$1" | cat "$day/trainer/predictions.slp" - >"$output" || exit 1
  [ -z "$partial" ] || write '{"frames":1,"frames_total":2}' >"${output%/*}/.partial-result" || exit 1
}

write_predictions() {
  if is_held; then partial="partial "; else report predicting 2; fi
  if [ -n "$shard" ]; then
    save_predictions "$shard"
    write "$partial$shard $stamp" >"${output%/*}/shard.json"
  else
    case $arguments in *" --tracking "*)
      echo "sleap-rtc: the GPU is no longer needed" && stage tracking ;;
    esac
    save_predictions "$stamp"
  fi
}

# A signal kills a CPU stage, except that tracking and merging finish after SIGINT.
stage() {
  [ "$(cat "$day/held/$source" 2>/dev/null)" = "$1" ] || return 0
  echo "$(date +%s) stage $1 $source $$" >>"$day/diary"
  while [ -e "$day/held/$source" ] && [ -z "$is_stopped" ]; do while_held; done
}

# The later stages get only the predictions, whose stamp tells the input.
after_prediction() {
  stamp=$(tail -c 512 "$2")
  source=$(cat "$day/inputs/$(echo "$stamp" | grep -o '[0-9a-f]\{64\}' | head -n 1)")
  stage "$1"
}

export_nwb() {
  after_prediction export "$1"
  write "$(echo $stamp)" >"${1%.slp}.nwb" || exit 1
}

merge() {
  read_input "$2" merge
  output=$3
  trap is_stopped=1 INT
  report merging 1
  stage merge
  shards="$(cat "$4/1/shard.json") $(cat "$4/2/shard.json")"
  case $shards in *"partial "*) partial="partial " ;; esac
  save_predictions "$(echo "$shards" | sed 's/partial //g')"
  note finished
}

save_digest() {
  read_input "$1" whole
  wait_while_held
  write "$digest" >"$2/digest.txt" || exit 1
  note finished
}

case "$1 $2" in
  "train "* | "predict "*) run_command ;;
  "digest "*) save_digest "$2" "$3" ;;
  '{"count"'*) merge "$@" ;;
  *" sleap_nn.cli") echo listening && exec sleep 86400 ;;
  *" torch" | */compile_package.py\ ) exit 0 ;;
  '{"range"'*) after_prediction quality "$3" ;;
  */predictions.slp\ *) export_nwb "$1" ;;
  */output\ ) after_prediction restoring "$1/predictions.slp" ;;
  *) echo "The stand-in does not know these arguments: $*" >&2 && exit 2 ;;
esac

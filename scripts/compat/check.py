"""Checks that programs written for earlier releases, and data stored by them, work with this checkout.

Both versions are used from outside only. The groups of checks, for --only, are:

  help         Every old command, flag, choice and setting is still accepted.
  tour         Exit codes, HTTP statuses, JSON keys and their types of most commands, and an upgrade
               on the folders that they leave. To cover another command, add a line to tour.py.
  followed     Events, exit codes and result files of each kind of job.
  failed       The same for jobs that fail, and `why`.
  fault        The same for jobs that a broken GPU leaves in the queue.
  detached     --detach, then `jobs`, `why`, `logs`, `follow` and `results`.
  stopped      `stop`.
  cancelled    `cancel` and `rerun`.
  python       A program for the Python package.
  typescript   A program for mod.ts, which must also type-check.
  mixed        An old laptop with new workers, and the reverse.
  keepers      An old and a new worker keep one job, and either takes over from the other.
  upgraded     Finished, running and queued jobs survive an upgrade of all machines.
  stored       So do published models, installed trainers, `quality.csv`, a dashboard's link and
               the history of a watch.
  records      So do the records of proofreading copies, of exports and of a lost copy of results.
  study        So does an exported study, with its corrections, choices and combined table.
  rotated      A rotated room admits and refuses the same computers as before the upgrade.

New keys and event types are allowed. A group is skipped if a release lacks a feature that it uses.
The job groups are in scenarios.py, machine_fault.py and the files named stored_*.py.

Each release's answers are recorded in tests/fixtures/release_answers, so its program runs only to
store data for an upgrade or to share a room. After a change to the scripts that ask, the next run
records the answers again, which takes longer: commit the new files. Everything that uses only this
checkout runs once for all releases.

Needs Linux and the git history. Set SLEAP_RTC_E2E_BIN to an installed build of this checkout, so
that none is built. The temporary folder with all logs is kept if a check fails, or with KEEP=1.
"""

from __future__ import annotations

import argparse
import os
import subprocess
import sys

from help_checks import help_checks
from job_checks import GROUPS, job_checks
from machines import ROOT
from release import Checkout, Release
from tour_checks import tour_checks
from verdict import broken, check, verdicts

LAST_RELEASE = "102af9e6"
GROUP_NAMES = ["help", "tour", *GROUPS]


def full_commit(parser: argparse.ArgumentParser, name: str) -> str:
    lookup = ["git", "rev-parse", "--verify", f"{name}^{{commit}}"]
    found = subprocess.run(lookup, cwd=ROOT, capture_output=True, text=True, check=False)
    if found.returncode != 0:
        parser.error(f"no commit {name}. In a shallow clone, run `git fetch --unshallow`.")
    return found.stdout.strip()


def main(commits: list[str], groups: list[str], is_cached: bool) -> None:
    current = Checkout()
    releases = [Release(commit, is_cached) for commit in dict.fromkeys(commits)]
    if "help" in groups:
        help_checks(releases, current)
    if "tour" in groups:
        tour_checks(releases, current)
    job_checks([name for name in GROUPS if name in groups], releases, current)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(
        prog="deno task compat",
        description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("commits", nargs="*", metavar="COMMIT", help=f"default: {LAST_RELEASE}")
    parser.add_argument(
        "--only",
        action="append",
        choices=GROUP_NAMES,
        metavar="GROUP",
        help="run only this group; may be repeated",
    )
    parser.add_argument(
        "--no-cache", action="store_true", help="record the releases' answers again"
    )
    options = parser.parse_args()
    commits = [full_commit(parser, name) for name in options.commits or [LAST_RELEASE]]
    check("all checks run", main, commits, options.only or GROUP_NAMES, not options.no_cache)
    if broken:
        os.environ["KEEP"] = "1"
        print("Failed tests:", *broken, sep="\n")
    print(f"{sum(verdicts)} of {len(verdicts)} hold")
    sys.exit(0 if all(verdicts) else 1)

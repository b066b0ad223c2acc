"""Checks that programs written for the last release work with this checkout.

Both versions are used from outside only. The groups of checks, for --only, are:

  help         Every command, flag, choice and setting is still accepted.
  tour         Exit codes, HTTP statuses, JSON keys and their types of most commands, and the names
               in the Python package. To cover another command, add a line to tour.py.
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

New keys and event types are allowed. Any other difference must be listed in accepted.py.

The release's answers are recorded in tests/fixtures/release_answers, so its program runs only to
share a room. After a change to the scripts that ask, the next run records the answers again, which
takes twice as long: commit the new files.

Needs Linux and the release's commit. Set SLEAP_RTC_E2E_BIN to an installed build of this checkout,
so that none is built. The temporary folder with all logs is kept if a check fails, or with KEEP=1.
"""

from __future__ import annotations

import argparse
from concurrent.futures import ThreadPoolExecutor

from accepted import undocumented, unused
from help_checks import help_checks
from job_checks import GROUPS, job_checks
from release import Checkout, Release
from tour_checks import tour_checks
from verdict import check, finish

LAST_RELEASE = "22cf2137"
GROUP_NAMES = ["help", "tour", *GROUPS]
# A room is idle about half of the time, so this many fill two cores.
ROOMS_AT_ONCE = 4


def main(groups: list[str], is_cached: bool) -> None:
    check("docs/upgrading.md names each accepted difference", undocumented)
    old, current = Release(LAST_RELEASE, is_cached), Checkout()
    with ThreadPoolExecutor(ROOMS_AT_ONCE) as pool:
        others = [
            pool.submit(checks, old, current)
            for name, checks in (("tour", tour_checks), ("help", help_checks))
            if name in groups
        ]
        job_checks([name for name in GROUPS if name in groups], old, current, pool)
        for other in others:
            other.result()
    if groups == GROUP_NAMES:
        check("each accepted difference occurs", unused)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(
        prog="deno task compat",
        description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument(
        "--only",
        action="append",
        choices=GROUP_NAMES,
        metavar="GROUP",
        help="run only this group; may be repeated",
    )
    parser.add_argument(
        "--no-cache", action="store_true", help="record the release's answers again"
    )
    options = parser.parse_args()
    check("all checks run", main, options.only or GROUP_NAMES, not options.no_cache)
    finish()

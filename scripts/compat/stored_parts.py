"""Lists the kinds of stored data. A fixture's facts name those that its release has written."""

from __future__ import annotations

import stored_access as access
import stored_answers as answers
import stored_data as data
import stored_downloads as downloads
import stored_jobs as jobs
import stored_records as records
import stored_study as study
from stored_room import Part

# They are written in this order, and checked in the reverse one.
PARTS = {
    "identities": Part(access.write_identities, access.check_identities),
    "demo jobs": Part(jobs.write_demo_jobs, jobs.check_demo_jobs),
    "members": Part(access.write_members, access.check_members),
    "ended jobs": Part(jobs.write_ended_jobs, jobs.check_ended_jobs),
    "batch": Part(records.write_batch, records.check_batch),
    "published models": Part(data.write_models, data.check_models),
    "dashboard": Part(data.write_dashboard, data.check_dashboard),
    "watch": Part(data.write_watch, data.check_watch),
    "proofreading copies": Part(records.write_copies, records.check_copies),
    "exports": Part(records.write_exports, records.check_exports),
    "unexported study": Part(study.write_unexported, study.check_unexported),
    "study": Part(study.write_study, study.check_study),
    "moved results": Part(downloads.write_moved_results, downloads.check_moved_results),
    "partial download": Part(downloads.write_partial_download, downloads.check_partial_download),
    "lost copy": Part(jobs.write_lost_copy, jobs.check_lost_copy),
    "rotation": Part(access.write_rotation, access.check_rotation),
    "answers": Part(answers.write_answers, answers.check_answers),
    "open jobs": Part(jobs.write_open_jobs, jobs.check_open_jobs),
}

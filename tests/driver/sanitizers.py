"""Sets up the sanitizers for a step, and collects their reports.

A test may not notice that one of its processes has printed a report, or has exited because of it. So real processes
write their reports to a folder, and each file there fails the step."""

import re
import shutil
from pathlib import Path

from kinds import Kind

SANITIZER_OF_PRESET = {"asan": "asan", "fuzz": "asan", "tsan": "tsan"}
HERE = Path(__file__).resolve().parent
REPORTS_SHOWN, LINES_SHOWN = 3, 40


def prepare(preset: str, kind: Kind, reports: Path) -> dict[str, str]:
    """Removes earlier reports, and returns the variables for the step's command."""
    shutil.rmtree(reports, ignore_errors=True)
    if preset not in SANITIZER_OF_PRESET:
        return {}
    common = ""
    if not kind.computes:  # Unit tests, the simulator and fuzz targets fail by their exit status.
        reports.mkdir()
        reports.chmod(0o777)  # Some tests run programs as another user.
        # A crash or a failed assertion must be a report too, so the programs cannot install their own handlers.
        common = f"log_path='{reports}/report' log_exe_name=1 handle_abort=2 handle_segv=2 handle_sigbus=2"
    return {"MOLDAU_SANITIZER": SANITIZER_OF_PRESET[preset],
            "ASAN_OPTIONS": f"{common} detect_stack_use_after_return=1 check_initialization_order=1",
            "UBSAN_OPTIONS": f"{common} print_stacktrace=1",
            "TSAN_OPTIONS": f"{common} suppressions='{HERE}/tsan.supp' history_size=4 second_deadlock_stack=1"}


def reports_in(folder: Path) -> list[Path]:
    return sorted(path for path in folder.glob("*") if path.stat().st_size)


def summary(reports: list[Path]) -> str:
    """Returns a failure for each report. The first few show their beginning, and the others their summaries."""
    lines = []
    for index, path in enumerate(reports):
        text = path.read_text(errors="replace")
        shown = text.splitlines()[:LINES_SHOWN] if index < REPORTS_SHOWN else []
        summaries = dict.fromkeys(re.findall(r"^SUMMARY: .*", text, re.M))
        lines += [f"FAIL  a sanitizer wrote {path}", *(f"      {line}" for line in [*shown, *summaries])]
    return "\n".join(lines)

"""Compares the benchmark tables of the manual and the README with the saved results that they are generated from."""

import difflib

from bench.production import results, tables, test_method
from harness.checks import check
from harness.tree import ROOT


def check_tables():
    """Made-up results must change each page, or the comparison would also pass for a page without tables."""
    saved = results.load(results.PUBLISHED)
    if saved:
        results.check_publishable(saved)
    made_up = {"bulk": test_method.result_of("rate", [1], [1])}
    for name, fill in tables.PAGES.items():
        page = (ROOT / name).read_text()
        check(fill(page, made_up) != page, f"other results would not change {name}")
        difference = "\n".join(difflib.unified_diff(page.splitlines(), fill(page, saved).splitlines(), lineterm=""))
        check(not difference, f"{name} differs from the saved results. Run `./dev bench production --publish "
                              f"{results.PUBLISHED.relative_to(ROOT)}`.\n{difference}")


def run_all(suite):
    suite.run("docs: the benchmark tables show the saved results", check_tables)
    for name, test in vars(test_method).items():
        if name.startswith("test_"):
            suite.run(f"docs: benchmark method: {name[5:].replace('_', ' ')}", test)

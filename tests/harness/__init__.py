"""What the Python suites share: processes, nodes, ports, waiting and the suite runner.

See docs/internals/harness.md."""

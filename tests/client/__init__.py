"""Tests with real client libraries and raw requests."""

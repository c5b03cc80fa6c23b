"""Tests that kill a node under load."""

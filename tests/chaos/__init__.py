"""Tests that inject random faults into a cluster, and rolling upgrades."""

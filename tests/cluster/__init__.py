"""Tests of clusters that lose nodes and disks."""

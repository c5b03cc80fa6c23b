"""Tests of TLS, authentication, ACLs and quotas."""

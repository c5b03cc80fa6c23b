# tests/tiered/test_s3_client.py drives the S3 client through this program.
moldau_program(s3-client SOURCES s3_client.cc DEPS host_s3)

# tests/tiered/test_s3_client.py drives the S3 client through this program.
add_executable(s3-client s3_client.cc)
target_link_libraries(s3-client PRIVATE host_s3)

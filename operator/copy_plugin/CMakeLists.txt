add_executable(moldau-copy-plugin main.cc)
# It runs in other people's images, which may have no C library. Sanitizers cannot be linked statically.
if(NOT CMAKE_CXX_FLAGS MATCHES "fsanitize")
  target_link_options(moldau-copy-plugin PRIVATE -static-pie)
endif()

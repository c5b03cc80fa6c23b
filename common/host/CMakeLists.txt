pkg_check_modules(prometheus_cpp REQUIRED IMPORTED_TARGET prometheus-cpp-core)
pkg_check_modules(cpp_httplib REQUIRED IMPORTED_TARGET cpp-httplib)

# Also for clients, which have no reactor.
moldau_library(host_tls
  SOURCES authority.cc certificate.cc entropy.cc secret_file.cc system_clock.cc tls_context.cc tls_stream.cc
  DEPS auth io base OpenSSL::SSL)

moldau_library(host SOURCES
    blocking_pool.cc connector.cc console_diag.cc crash_report.cc descriptor_limit.cc http_admin.cc http_stream.cc listener.cc
    local_rpc.cc metrics.cc node_exit.cc posix_disk.cc process_metrics.cc reactor.cc reactor_core.cc
    reactor_pool.cc receive_buffer.cc send_queue.cc shared_port.cc signals.cc socket_address.cc
    tcp_connection.cc timed_disk.cc tls_watch.cc metrics_page.cc
  DEPS host_tls io base Threads::Threads)
set_source_files_properties(process_metrics.cc
  PROPERTIES COMPILE_DEFINITIONS MOLDAU_VERSION="${PROJECT_VERSION}")
# httplib's macros change the layout of its classes: only the package's own flags fit its library.
target_link_libraries(host PRIVATE PkgConfig::cpp_httplib PkgConfig::prometheus_cpp)

# Apart, so that programs of one process link no gRPC (docs/decisions/0009-grpc.md).
# pkg-config needs up to a second for gRPC, and pkg_check_modules would call it twenty times.
if(NOT grpc_flags)
  execute_process(COMMAND ${PKG_CONFIG_EXECUTABLE} --cflags --libs grpc++ OUTPUT_VARIABLE flags COMMAND_ERROR_IS_FATAL ANY)
  separate_arguments(flags UNIX_COMMAND "${flags}")
  list(REMOVE_DUPLICATES flags)
  set(grpc_flags "${flags}" CACHE INTERNAL "")
endif()
moldau_library(host_grpc SOURCES grpc_client.cc grpc_common.cc grpc_server.cc grpc_tls.cc DEPS host io base)
set(grpc_options ${grpc_flags})
list(FILTER grpc_options INCLUDE REGEX "^-[ID]")
target_compile_options(host_grpc PRIVATE ${grpc_options})
set(grpc_libraries ${grpc_flags})
list(FILTER grpc_libraries INCLUDE REGEX "^-[lL]")
target_link_libraries(host_grpc PRIVATE ${grpc_libraries})

moldau_library(host_config SOURCES load_config.cc DEPS config)

# main() of the node programs.
find_package(CLI11 REQUIRED)
moldau_library(host_node_main SOURCES node_main.cc DEPS host host_config)
target_link_libraries(host_node_main PRIVATE CLI11::CLI11)

# What programs link last: jemalloc returns less memory to the kernel than it takes back a moment
# later. Not under the sanitizers, which bring their own.
option(MOLDAU_JEMALLOC "Link programs with jemalloc" ON)
add_library(host_allocator INTERFACE)
if(MOLDAU_JEMALLOC AND NOT CMAKE_CXX_FLAGS MATCHES "-fsanitize")
  pkg_check_modules(jemalloc REQUIRED IMPORTED_TARGET jemalloc)
  target_link_libraries(host_allocator INTERFACE -Wl,--no-as-needed PkgConfig::jemalloc
                                                 -Wl,--as-needed)
endif()

moldau_test(host_test PARSES SOURCES
    console_diag_test.cc crash_report_test.cc descriptor_limit_test.cc http_admin_test.cc local_rpc_test.cc posix_disk_test.cc reactor_test.cc reactor_work_test.cc
  DEPS host)
moldau_test(host_grpc_test SOURCES grpc_rpc_test.cc DEPS host_grpc)

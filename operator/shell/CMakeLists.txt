find_package(CLI11 REQUIRED)
find_package(OpenSSL REQUIRED)
pkg_check_modules(cpp_httplib REQUIRED IMPORTED_TARGET cpp-httplib)
find_package(yaml-cpp REQUIRED)

moldau_library(operator_shell
  SOURCES access.cc http_form.cc kube_connection.cc kube_http.cc node_clients.cc operator_pages.cc operator_process.cc
    real_issuer.cc
  DEPS operator_node host host_grpc control config)
target_link_libraries(operator_shell PRIVATE OpenSSL::Crypto yaml-cpp)

moldau_program(moldau-operator SOURCES main.cc DEPS operator_shell operator_types CLI11::CLI11 host_allocator)

moldau_test(operator_shell_test SOURCES access_test.cc http_form_test.cc kube_http_test.cc secured_test.cc
  DEPS operator_shell host_allocator FIRST operator_types operator_plan operator_node)
target_link_libraries(operator_shell_test PRIVATE PkgConfig::cpp_httplib OpenSSL::SSL OpenSSL::Crypto)

moldau_library(gateway_shell SOURCES gateway_config.cc gateway_process.cc DEPS gateway config host)

add_executable(moldau-gateway main.cc)
target_link_libraries(moldau-gateway PRIVATE gateway_shell)

moldau_test(gateway_shell_test SOURCES gateway_config_test.cc DEPS gateway_shell)

# Links the object files of four programs into one, so nothing is compiled twice.
find_package(CLI11 REQUIRED)
add_executable(moldau-services main.cc)
foreach(name ask broker controller operator)
  set(object ${CMAKE_CURRENT_BINARY_DIR}/${name}_main.o)
  add_custom_command(OUTPUT ${object} DEPENDS moldau-${name} VERBATIM
    COMMAND ${CMAKE_OBJCOPY} --redefine-sym main=moldau_${name}_main $<TARGET_OBJECTS:moldau-${name}> ${object})
  get_target_property(libraries moldau-${name} LINK_LIBRARIES)
  target_sources(moldau-services PRIVATE ${object})
  target_link_libraries(moldau-services PRIVATE ${libraries})
endforeach()

# Links the object files of five programs into one, so nothing is compiled twice.
find_package(CLI11 REQUIRED)
moldau_program(moldau-services SOURCES main.cc FIRST ${moldau_data_path})
foreach(program moldau-broker moldau-controller moldau moldau-ask moldau-operator)
  string(REPLACE "-" "_" name ${program})
  set(object ${CMAKE_CURRENT_BINARY_DIR}/${name}_main.o)
  add_custom_command(OUTPUT ${object} DEPENDS ${program} VERBATIM
    COMMAND ${CMAKE_OBJCOPY} --redefine-sym main=${name}_main $<TARGET_OBJECTS:${program}> ${object})
  get_target_property(libraries ${program} LINK_LIBRARIES)
  target_sources(moldau-services PRIVATE ${object})
  target_link_libraries(moldau-services PRIVATE ${libraries})
endforeach()

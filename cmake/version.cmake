# Writes the definitions of common/base/version.h. It runs at every build and replaces OUTPUT only when the text changes.
# usage: cmake -DSOURCE=DIR -DVERSION=X.Y.Z -DOUTPUT=FILE -P version.cmake
set(commit "")
if(EXISTS ${SOURCE}/.git)
  execute_process(COMMAND git -c safe.directory=${SOURCE} rev-parse --short=7 HEAD WORKING_DIRECTORY ${SOURCE}
    OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
endif()
if(NOT commit)
  set(commit unknown)
endif()
file(CONFIGURE OUTPUT ${OUTPUT} CONTENT [[
namespace base {
const char* release_version() { return "@VERSION@"; }
const char* release_commit() { return "@commit@"; }
}
]] @ONLY)

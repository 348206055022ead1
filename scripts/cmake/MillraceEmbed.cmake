# mr_embed(OUTPUT HEADER FUNCTION FOLDER FILE…) writes the files of FOLDER into the C++ source
# OUTPUT, in the given order, so that the programs need no files of their own. HEADER declares
# FUNCTION, which returns them as std::span<const mr::EmbeddedFile>. A FILE with an absolute
# path is embedded under its last component.
function(mr_embed OUTPUT HEADER FUNCTION FOLDER)
  set(ROWS "")
  foreach(FILE IN LISTS ARGN)
    cmake_path(ABSOLUTE_PATH FILE BASE_DIRECTORY ${FOLDER} OUTPUT_VARIABLE SOURCE)
    if(IS_ABSOLUTE ${FILE})
      cmake_path(GET FILE FILENAME FILE)
    endif()
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${SOURCE})
    file(READ ${SOURCE} TEXT)
    string(APPEND ROWS "{\"${FILE}\", R\"~~~(${TEXT})~~~\"sv},\n")
  endforeach()
  file(CONFIGURE OUTPUT ${OUTPUT} CONTENT [[
// Written by scripts/cmake/MillraceEmbed.cmake.
#include "@HEADER@"

std::span<const mr::EmbeddedFile> @FUNCTION@() {
  using namespace std::string_view_literals;  // the compiler need not count the characters
  static constexpr mr::EmbeddedFile kFiles[] = {
@ROWS@};
  return kFiles;
}
]] @ONLY)
endfunction()

# A build takes its compiler and libraries either all from the conda environment MR_CONDA_PREFIX, or all from
# the system. An environment that is only active counts for nothing: its libraries have arbitrary versions, and
# the programs would not find them later. This file is read before project(), which chooses the compiler.
set(MR_CONDA_PREFIX "" CACHE PATH "An environment of environment.yml to build with; empty for the system's libraries")

# Sets ENVIRONMENTS to the active environment, and to all others that have their programs in PATH.
function(mr_find_conda_environments ENVIRONMENTS)
  set(FOUND $ENV{CONDA_PREFIX})
  string(REPLACE ":" ";" FOLDERS "$ENV{PATH}")
  foreach(FOLDER IN LISTS FOLDERS)
    if(FOLDER MATCHES "^(.+)/(conda)?bin/?$")
      if(IS_DIRECTORY ${CMAKE_MATCH_1}/conda-meta)
        list(APPEND FOUND ${CMAKE_MATCH_1})
      endif()
    endif()
  endforeach()
  list(REMOVE_DUPLICATES FOUND)
  list(REMOVE_ITEM FOUND "${MR_CONDA_PREFIX}")
  set(${ENVIRONMENTS} ${FOUND} PARENT_SCOPE)
endfunction()

function(mr_ignore_conda_environment PREFIX)
  message(STATUS "Ignoring the conda environment ${PREFIX}")
  list(APPEND CMAKE_IGNORE_PREFIX_PATH ${PREFIX})
  # Keep the environment at the end of PATH, because it may have the only Ninja.
  string(REPLACE ":${PREFIX}/bin:" ":" OTHERS ":$ENV{PATH}:")
  string(REGEX REPLACE "^:|:$" "" OTHERS "${OTHERS}")
  set(ENV{PATH} "${OTHERS}:${PREFIX}/bin")
  # Activating conda's compilers sets these.
  foreach(NAME CC CXX CFLAGS CXXFLAGS LDFLAGS CMAKE_PREFIX_PATH PKG_CONFIG_PATH)
    string(FIND "$ENV{${NAME}}:" "${PREFIX}/" BELOW)
    string(FIND "$ENV{${NAME}}:" "${PREFIX}:" ITSELF)
    if(BELOW GREATER -1 OR ITSELF GREATER -1 OR "$ENV{${NAME}}" MATCHES "^[a-z0-9_]+-conda-linux-")
      unset(ENV{${NAME}})
    endif()
  endforeach()
  # The compiler looks for the linker in the PATH of the build, and conda's ignores the system's libraries.
  if(EXISTS ${PREFIX}/bin/ld AND NOT MR_CONDA_PREFIX)
    foreach(KIND EXE SHARED MODULE)
      set(CMAKE_${KIND}_LINKER_FLAGS_INIT -B/usr/bin PARENT_SCOPE)
    endforeach()
  endif()
  return(PROPAGATE CMAKE_IGNORE_PREFIX_PATH)
endfunction()

mr_find_conda_environments(MR_IGNORED_ENVIRONMENTS)
foreach(PREFIX IN LISTS MR_IGNORED_ENVIRONMENTS)
  mr_ignore_conda_environment(${PREFIX})
endforeach()

if(MR_CONDA_PREFIX)
  # From the compiler's full name, CMake derives those of ar and strip, which the system may lack.
  file(GLOB MR_CONDA_GCC ${MR_CONDA_PREFIX}/bin/*-conda-linux-gnu-gcc)
  if(NOT MR_CONDA_GCC)
    message(FATAL_ERROR "${MR_CONDA_PREFIX} is no environment of environment.yml; scripts/build-with-conda makes one")
  endif()
  set(CMAKE_C_COMPILER ${MR_CONDA_GCC})
  string(REGEX REPLACE "gcc$" "g++" CMAKE_CXX_COMPILER ${MR_CONDA_GCC})
  set(PKG_CONFIG_EXECUTABLE ${MR_CONDA_PREFIX}/bin/pkg-config CACHE FILEPATH "pkg-config")
  set(ENV{PKG_CONFIG_PATH} "")
  set(ENV{PKG_CONFIG_LIBDIR} ${MR_CONDA_PREFIX}/lib/pkgconfig:${MR_CONDA_PREFIX}/share/pkgconfig)
  set(CMAKE_PREFIX_PATH ${MR_CONDA_PREFIX})
  set(CMAKE_FIND_ROOT_PATH ${MR_CONDA_PREFIX})
  foreach(KIND INCLUDE LIBRARY PACKAGE)
    set(CMAKE_FIND_ROOT_PATH_MODE_${KIND} ONLY)
  endforeach()
  set(CMAKE_INSTALL_RPATH ${MR_CONDA_PREFIX}/lib)
  set(CMAKE_INSTALL_LIBDIR lib CACHE PATH "Object code libraries")  # Red Hat's lib64 would make another wheel
endif()

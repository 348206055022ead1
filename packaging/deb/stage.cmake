# CPack reads this file between the installation into CPACK_TEMPORARY_DIRECTORY, with a folder for each
# component, and the making of the packages. It moves to its place in Debian what has another one in
# an installation that may be anywhere, and adds what Debian demands of every package.
cmake_policy(VERSION 3.25)
set(DEB ${CPACK_MILLRACE_SOURCE_DIR}/packaging/deb)

function(mr_move FROM TO)
  get_filename_component(FOLDER ${CPACK_TEMPORARY_DIRECTORY}/${TO} DIRECTORY)
  file(MAKE_DIRECTORY ${FOLDER})
  file(RENAME ${CPACK_TEMPORARY_DIRECTORY}/${FROM} ${CPACK_TEMPORARY_DIRECTORY}/${TO})
endfunction()
function(mr_run)
  execute_process(COMMAND ${ARGN} WORKING_DIRECTORY ${CPACK_TEMPORARY_DIRECTORY} COMMAND_ERROR_IS_FATAL ANY)
endfunction()
# Strips a program or plugin, and puts its debug information where debuggers look for it.
function(mr_strip FILE)
  execute_process(COMMAND readelf -n ${FILE} OUTPUT_VARIABLE NOTES ERROR_QUIET)
  if(NOT NOTES MATCHES "Build ID: (..)([0-9a-f]+)")
    return()  # a script
  endif()
  if(debug IN_LIST CPACK_COMPONENTS_ALL)
    set(FOLDER ${CPACK_TEMPORARY_DIRECTORY}/debug/usr/lib/debug/.build-id/${CMAKE_MATCH_1})
    file(MAKE_DIRECTORY ${FOLDER})
    mr_run(objcopy --only-keep-debug --compress-debug-sections ${FILE} ${FOLDER}/${CMAKE_MATCH_2}.debug)
    file(CHMOD ${FOLDER}/${CMAKE_MATCH_2}.debug PERMISSIONS OWNER_READ OWNER_WRITE)
  endif()
  mr_run(strip --strip-unneeded --remove-section=.comment ${FILE})
endfunction()

mr_move(runtime/usr/share/millrace/mr.toml runtime/etc/mr/mr.toml)
mr_move(runtime/usr/share/millrace/logrotate/millrace runtime/etc/logrotate.d/millrace)
file(REMOVE_RECURSE ${CPACK_TEMPORARY_DIRECTORY}/runtime/usr/share/millrace/logrotate)
mr_move(dev/usr/lib/pkgconfig/mr.pc dev/usr/share/pkgconfig/mr.pc)
mr_move(python/usr/share/millrace/python/millrace python/usr/lib/python3/dist-packages/millrace)
mr_move(python/usr/share/millrace/python/examples python/usr/share/doc/python3-millrace/examples)
file(REMOVE_RECURSE ${CPACK_TEMPORARY_DIRECTORY}/python/usr/share/millrace)

# CPack can split off debug information itself, but lists it with wrong checksums and with paths of this
# machine.
set(FOLDER ${CPACK_TEMPORARY_DIRECTORY}/runtime/usr)
set(PARQUET ${CPACK_TEMPORARY_DIRECTORY}/parquet/usr/lib/millrace/parquet)
file(GLOB FILES ${FOLDER}/bin/* ${FOLDER}/lib/millrace/plugins/*.so ${PARQUET}/parquet.so)
foreach(FILE IN LISTS FILES)
  mr_strip(${FILE})
endforeach()
file(GLOB FILES ${PARQUET}/lib*)  # Arrow's, which have no debug information
foreach(FILE IN LISTS FILES)
  mr_run(strip --strip-unneeded --remove-section=.comment ${FILE})
endforeach()

# The date is that of SOURCE_DATE_EPOCH.
string(TIMESTAMP DATE "%a, %d %b %Y %H:%M:%S +0000" UTC)
foreach(COMPONENT IN LISTS CPACK_COMPONENTS_ALL)
  string(TOUPPER ${COMPONENT} NAME)
  set(PACKAGE ${CPACK_DEBIAN_${NAME}_PACKAGE_NAME})
  set(FOLDER ${CPACK_TEMPORARY_DIRECTORY}/${COMPONENT}/usr/share)
  file(COPY ${DEB}/copyright DESTINATION ${FOLDER}/doc/${PACKAGE})
  file(WRITE ${FOLDER}/doc/${PACKAGE}/changelog.Debian "millrace (${CPACK_DEBIAN_PACKAGE_VERSION}) unstable; urgency=medium

  * The changes are in /usr/share/doc/millrace/CHANGELOG.md.

 -- ${CPACK_PACKAGE_CONTACT}  ${DATE}
")
  file(MAKE_DIRECTORY ${FOLDER}/lintian/overrides)
  file(COPY_FILE ${DEB}/lintian-overrides ${FOLDER}/lintian/overrides/${PACKAGE})
endforeach()
mr_run(find . ( -name changelog.Debian -o -path "*/share/man/*" ) -type f -exec gzip -9n {} +)
mr_run(chmod -R u=rwX,go=rX .)  # whatever the umask is

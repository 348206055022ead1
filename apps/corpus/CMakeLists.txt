# Tools for text corpora: the pipeline `dedup` with its plugin, and the filter `quality`.
foreach(NAME dedup quality)
  mr_tree_plugin(${NAME} ${NAME}.cc)
  add_dependencies(programs plugin_${NAME})
  install(TARGETS plugin_${NAME} LIBRARY DESTINATION lib/millrace/plugins COMPONENT runtime)
endforeach()
if(CMAKE_BUILD_TYPE STREQUAL "Release")
  target_compile_options(plugin_dedup PRIVATE -O2)  # as fast as with -O3, and sooner compiled
endif()
configure_file(dedup.toml ${MR_PLUGIN_DIR}/dedup.toml COPYONLY)
install(FILES dedup.toml DESTINATION lib/millrace/plugins COMPONENT runtime)

# The sources, for users who want to change them.
install(DIRECTORY ./ DESTINATION ${CMAKE_INSTALL_DATADIR}/millrace/corpus COMPONENT dev
  FILES_MATCHING PATTERN "*.cc" PATTERN "*.hpp" PATTERN "*.toml")

install(DIRECTORY base single ha gpu autoscale DESTINATION ${CMAKE_INSTALL_DATADIR}/millrace/kubernetes COMPONENT runtime)
install(FILES wordcount.yaml DESTINATION ${CMAKE_INSTALL_DATADIR}/millrace/kubernetes COMPONENT runtime)

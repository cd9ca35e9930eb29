# What is installed where. `cmake --install` installs the component "archive", and writes nothing outside the prefix.
set(generated ${CMAKE_CURRENT_BINARY_DIR})
include(packaging/Generated.cmake)

# Installs only when CPack asks for the component.
function(drover_package component)
  install(${ARGN} COMPONENT ${component} EXCLUDE_FROM_ALL)
endfunction()

# Installs into a package, the archive and the prefix.
function(drover_install component)
  drover_package(${component} ${ARGN})
  install(${ARGN} COMPONENT archive)
endfunction()

# Each package has the whole manual, because its pages refer to one another. Internals are for contributors.
function(drover_install_manual name)
  install(DIRECTORY ${PROJECT_SOURCE_DIR}/docs DESTINATION share/doc/${name} ${ARGN} FILES_MATCHING PATTERN "*.md" PATTERN "*.png"
          PATTERN adr EXCLUDE PATTERN internals EXCLUDE)
  install(FILES ${PROJECT_SOURCE_DIR}/README.md ${PROJECT_SOURCE_DIR}/CHANGELOG.md DESTINATION share/doc/${name} ${ARGN})
  # The files that its pages link to.
  foreach(file cloud-init/agent.yaml config/agent.yaml config/controller.yaml config/web.yaml container/compose.yaml
               opensearch/drover-role.json prometheus/drover.rules.yml)
    get_filename_component(directory ${file} DIRECTORY)
    install(FILES ${file} DESTINATION share/doc/${name}/deploy/${directory} ${ARGN})
  endforeach()
endfunction()

foreach(component cli agent controller web)
  string(REPLACE -cli "" name drover-${component})
  drover_install(${component} TARGETS ${name} RUNTIME DESTINATION bin)
  drover_install(${component} FILES ${generated}/${name}.1.gz DESTINATION share/man/man1)
endforeach()
drover_install_manual(drover COMPONENT archive)

install(FILES config/agent.yaml config/controller.yaml config/web.yaml DESTINATION share/drover/config COMPONENT archive)
install(SCRIPT packaging/InstallServices.cmake COMPONENT archive)
drover_install(cli FILES systemd/drover-patch@.timer systemd/drover-patch-cluster@.timer DESTINATION lib/systemd/system)
drover_install(cli FILES ${generated}/drover.bash DESTINATION share/bash-completion/completions RENAME drover)
drover_install(cli FILES ${generated}/drover.fish DESTINATION share/fish/vendor_completions.d)
drover_install(cli FILES ${generated}/_drover DESTINATION share/zsh/site-functions)
drover_install(controller FILES config/sysusers.conf DESTINATION lib/sysusers.d RENAME drover-controller.conf)
drover_install(controller FILES config/tmpfiles.conf DESTINATION lib/tmpfiles.d RENAME drover-controller.conf)
drover_install(controller FILES prometheus/drover.rules.yml grafana/drover.json opensearch/drover-role.json DESTINATION share/drover)
drover_install(controller DIRECTORY ansible cloud-init DESTINATION share/drover)
drover_install(agent PROGRAMS hooks/haproxy.py hooks/silence.py DESTINATION share/drover/hooks)
drover_install(web FILES config/web-sysusers.conf DESTINATION lib/sysusers.d RENAME drover-web.conf)

if(DROVER_PACKAGING)
  include(packaging/Packages.cmake)
endif()

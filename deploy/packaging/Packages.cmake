# The target `package`: a .deb and an .rpm per program, and one archive for /usr/local.

# The notices of the statically linked libraries.
set(linked CLI/CLI.hpp boost/beast.hpp fmt/format.h nlohmann/json.hpp spdlog/spdlog.h)
list(TRANSFORM linked PREPEND /usr/include/)
list(APPEND linked ${static_paths} ${absl_archives} ${tls_archives} ${DROVER_TCMALLOC})
# libstdc++ and libgcc need none, under the GCC Runtime Library Exception.
drover_find_archives(libc c)
list(APPEND linked ${libc})
add_custom_command(OUTPUT NOTICES
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_LIST_DIR}/notices.py NOTICES ${linked}
  DEPENDS drover packaging/notices.py VERBATIM)

# The controller's libraries and loader, for single-host mode on a host that lacks them.
get_filename_component(system_libraries ${CURL_LIBRARIES} DIRECTORY)
add_custom_command(OUTPUT runtime/NOTICES
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_LIST_DIR}/runtime.py runtime ${system_libraries} $<TARGET_FILE:drover-controller>
  DEPENDS drover-controller packaging/runtime.py packaging/notices.py VERBATIM)

add_custom_target(drover_package_files DEPENDS NOTICES runtime/NOTICES)
add_dependencies(drover_package_files drover_help_files)

drover_package(archive FILES ${generated}/NOTICES DESTINATION share/doc/drover)
drover_package(archive DIRECTORY ${generated}/runtime DESTINATION lib/drover USE_SOURCE_PERMISSIONS)
drover_package(archive DIRECTORY container DESTINATION share/drover)
drover_package(cli FILES systemd/drover-patch@.service systemd/drover-patch-cluster@.service DESTINATION lib/systemd/system)
drover_package(cli FILES ${generated}/_drover DESTINATION share/zsh/vendor-completions) # Debian's directory

foreach(component cli agent controller web)
  string(REPLACE -cli "" name drover-${component})
  string(TOUPPER ${component} upper)
  set(CPACK_DEBIAN_${upper}_PACKAGE_NAME ${name})
  set(CPACK_RPM_${upper}_PACKAGE_NAME ${name})
  drover_install_manual(${name} COMPONENT ${component} EXCLUDE_FROM_ALL)
  drover_package(${component} FILES ${generated}/NOTICES DESTINATION share/doc/${name})
endforeach()

foreach(component agent controller web)
  drover_package(${component} FILES systemd/drover-${component}.service DESTINATION lib/systemd/system)
  drover_package(${component} FILES config/${component}.yaml DESTINATION /etc/drover)
endforeach()

# dpkg takes the maintainer scripts by these names.
foreach(component agent controller web)
  foreach(script postinst prerm postrm conffiles)
    configure_file(debian/${component}.${script}
                   ${CMAKE_CURRENT_BINARY_DIR}/${component}/${script} COPYONLY
                   FILE_PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE
                                    WORLD_READ WORLD_EXECUTE)
  endforeach()
  string(TOUPPER ${component} upper)
  set(scripts ${CMAKE_CURRENT_BINARY_DIR}/${component})
  set(CPACK_DEBIAN_${upper}_PACKAGE_CONTROL_EXTRA
      ${scripts}/postinst ${scripts}/prerm ${scripts}/postrm ${scripts}/conffiles)

  # rpm runs the same scripts. Its argument is the number of versions that remain installed.
  file(READ ${scripts}/postinst text)
  file(WRITE ${scripts}/post "if [ $1 = 1 ]; then set -- configure; else set -- configure upgrade; fi\n${text}")
  file(READ ${scripts}/prerm text)
  file(WRITE ${scripts}/preun "if [ $1 = 0 ]; then systemctl --quiet disable drover-${component}.service || true; set -- remove; fi\n${text}")
  set(CPACK_RPM_${upper}_POST_INSTALL_SCRIPT_FILE ${scripts}/post)
  set(CPACK_RPM_${upper}_PRE_UNINSTALL_SCRIPT_FILE ${scripts}/preun)
  set(CPACK_RPM_${upper}_POST_UNINSTALL_SCRIPT_FILE ${scripts}/postrm)
  set(CPACK_RPM_${upper}_USER_FILELIST "%config(noreplace) /etc/drover/${component}.yaml")
endforeach()

set(CPACK_GENERATOR DEB RPM TGZ)
set(CPACK_PROJECT_CONFIG_FILE ${CMAKE_CURRENT_SOURCE_DIR}/packaging/PerFormat.cmake)
set(CPACK_DROVER_BUILD ${PROJECT_BINARY_DIR})
set(CPACK_VERBATIM_VARIABLES ON)
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "Upgrades OpenSearch clusters on Docker Compose")
set(CPACK_PACKAGE_CONTACT "Drover maintainers <drover@localhost>")
set(CPACK_PACKAGE_VENDOR Drover)
set(CPACK_STRIP_FILES ON)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_COMPONENTS_ALL agent cli controller web)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION admin)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
string(REPLACE x86_64 amd64 architecture ${CMAKE_SYSTEM_PROCESSOR})
string(REPLACE aarch64 arm64 CPACK_DEBIAN_PACKAGE_ARCHITECTURE ${architecture})

set(CPACK_RPM_COMPONENT_INSTALL ON)
set(CPACK_RPM_FILE_NAME RPM-DEFAULT)
set(CPACK_RPM_PACKAGE_ARCHITECTURE ${CMAKE_SYSTEM_PROCESSOR})
set(CPACK_PACKAGE_RELOCATABLE OFF)
set(CPACK_RPM_SPEC_INSTALL_POST /bin/true) # already stripped and compressed
set(CPACK_RPM_SPEC_MORE_DEFINE "%define _build_id_links none\n%define _binary_payload w6.gzdio")
set(CPACK_RPM_EXCLUDE_FROM_AUTO_FILELIST_ADDITION
    /usr/lib/systemd /usr/lib/systemd/system /usr/lib/sysusers.d /usr/lib/tmpfiles.d /usr/share/man /usr/share/man/man1)
set(CPACK_RPM_CONTROLLER_PACKAGE_REQUIRES "systemd, ca-certificates, tzdata")
set(CPACK_RPM_CONTROLLER_PACKAGE_SUGGESTS "libpq.so.5()(64bit)") # loaded only with the database setting
set(CPACK_RPM_WEB_PACKAGE_REQUIRES "systemd, ca-certificates")

set(CPACK_COMPONENT_CLI_DESCRIPTION
    "command to upgrade OpenSearch clusters on Docker Compose hosts
 Plans, starts, watches and steers the rollouts of a drover-controller.")
set(CPACK_DEBIAN_CLI_PACKAGE_SUGGESTS "drover-agent, drover-controller") # for single-host mode
set(CPACK_DEBIAN_CLI_PACKAGE_RECOMMENDS openssh-client) # for drover host add
set(CPACK_DEBIAN_AGENT_PACKAGE_SUGGESTS "docker.io | docker-ce")
set(CPACK_COMPONENT_AGENT_DESCRIPTION
    "runs Compose operations on this Docker host for Drover
 Dials its controller, never listens, and does only what /etc/drover/agent.yaml allows.")
set(CPACK_DEBIAN_CONTROLLER_PACKAGE_DEPENDS "systemd | adduser, ca-certificates, tzdata")
set(CPACK_DEBIAN_CONTROLLER_PACKAGE_RECOMMENDS drover)
set(CPACK_DEBIAN_CONTROLLER_PACKAGE_SUGGESTS "libpq5 (>= 14)") # loaded only with the database setting
set(CPACK_COMPONENT_CONTROLLER_DESCRIPTION
    "upgrades and restarts OpenSearch clusters on Docker Compose hosts
 Takes the snapshot, then stops, changes and starts the members in the safe order.")
set(CPACK_DEBIAN_WEB_PACKAGE_DEPENDS "systemd | adduser, ca-certificates")
set(CPACK_COMPONENT_WEB_DESCRIPTION
    "web UI, HTTP API, metrics and notifications of a drover-controller
 Shows what a fleet's upgrades do and wait for. Listens on this machine alone until told otherwise.")

# CMake's own target `package`, which it makes for a CPackConfig.cmake at the top, builds everything first, tests too.
set(CPACK_OUTPUT_CONFIG_FILE ${CMAKE_CURRENT_BINARY_DIR}/CPackConfig.cmake)
file(REMOVE ${PROJECT_BINARY_DIR}/CPackConfig.cmake)
include(CPack)
set(packages "drover*.deb drover*.rpm drover*.tar.gz")
add_custom_target(package
  COMMAND sh -c "rm -f SHA256SUMS ${packages}"
  # Directories in the packages get their mode from the umask.
  COMMAND umask 022
  COMMAND ${CMAKE_CPACK_COMMAND} --config ${CPACK_OUTPUT_CONFIG_FILE}
  COMMAND sh -c "sha256sum ${packages} > SHA256SUMS"
  WORKING_DIRECTORY ${PROJECT_BINARY_DIR}
  USES_TERMINAL VERBATIM)
add_dependencies(package drover_package_files)

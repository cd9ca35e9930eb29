# Installs the systemd services with the paths of the prefix, which is known only at install time.
get_filename_component(prefix "${CMAKE_INSTALL_PREFIX}/" ABSOLUTE)
set(units "${prefix}/lib/systemd/system")
if(DEFINED ENV{DROVER_ARCHIVE_PREFIX})
  set(prefix $ENV{DROVER_ARCHIVE_PREFIX})
endif()

foreach(name agent controller web patch@ patch-cluster@)
  set(unit drover-${name}.service)
  set(source "${CMAKE_CURRENT_LIST_DIR}/../systemd/${unit}")
  # This sets the mode, and lists the file in the install manifest.
  file(INSTALL "${source}" DESTINATION "${units}" TYPE FILE)
  file(READ "${source}" text)
  string(REPLACE /doc/drover-${name}/ /doc/drover/ text "${text}")
  string(REGEX REPLACE "/usr/(bin|share)/" "${prefix}/\\1/" text "${text}")
  file(WRITE "$ENV{DESTDIR}${units}/${unit}" "${text}")
endforeach()

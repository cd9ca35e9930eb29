# CPack reads this once per format, after the programs are built.
include(${CPACK_DROVER_BUILD}/package_version.cmake)
set(CPACK_PACKAGE_FILE_NAME drover-${CPACK_PACKAGE_VERSION}-linux-${CPACK_DEBIAN_PACKAGE_ARCHITECTURE})

if(CPACK_GENERATOR STREQUAL "TGZ")
  set(CPACK_INSTALL_CMAKE_PROJECTS "${CPACK_DROVER_BUILD};drover;archive;/")
  set(ENV{DROVER_ARCHIVE_PREFIX} /usr/local) # for InstallServices.cmake
elseif(CPACK_GENERATOR STREQUAL "DEB")
  # Minimum versions come from the symbols. dpkg-shlibdeps would give names and versions that fit only the build system.
  foreach(component controller web)
    foreach(library GLIBC OPENSSL)
      file(STRINGS ${CPACK_DROVER_BUILD}/bin/drover-${component} versions REGEX "^${library}_[0-9.]+$")
      list(SORT versions COMPARE NATURAL ORDER DESCENDING)
      string(REGEX MATCH "[0-9.]+" ${library} "${versions}")
    endforeach()
    string(TOUPPER ${component} upper)
    string(APPEND CPACK_DEBIAN_${upper}_PACKAGE_DEPENDS ", libc6 (>= ${GLIBC}), libssl3 (>= ${OPENSSL}), libcurl4, zlib1g")
  endforeach()
endif()

# DROVER_STATIC: links Debian's static archives, so that the programs run on other distributions.
#   drover_static_runtime    one file that runs on any Linux: the agent and the CLI
#   drover_portable_runtime  takes only glibc, libcurl, OpenSSL and zlib from the system: controller and web UI

function(drover_find_archives result)
  set(paths "")
  foreach(name IN LISTS ARGN)
    find_library(DROVER_lib${name}.a NAMES lib${name}.a REQUIRED)
    list(APPEND paths ${DROVER_lib${name}.a})
  endforeach()
  set(${result} ${paths} PARENT_SCOPE)
endfunction()

drover_find_archives(static_paths grpc++ grpc gpr upb address_sorting protobuf re2 cares SQLiteCpp sqlite3 yaml-cpp xxhash)
# Debian 13's libcrypto needs zstd.
drover_find_archives(tls_archives ssl crypto z zstd)
get_filename_component(library_folder ${DROVER_libgrpc.a} DIRECTORY)
file(GLOB absl_archives ${library_folder}/libabsl_*.a)
# These bring a main() or hooks of their own.
list(FILTER absl_archives EXCLUDE REGEX "test|flags|leak|failure_signal|scoped_mock|random_internal_distribution_test")

add_library(drover_static_runtime INTERFACE)
target_link_libraries(drover_static_runtime INTERFACE
  -static -Wl,--gc-sections -Wl,--start-group ${static_paths} ${absl_archives} -Wl,--end-group ${tls_archives})

add_library(drover_portable_runtime INTERFACE)
target_link_libraries(drover_portable_runtime INTERFACE
  -static-libstdc++ -static-libgcc -Wl,--gc-sections -Wl,--start-group ${static_paths} ${absl_archives} -Wl,--end-group
  OpenSSL::SSL OpenSSL::Crypto z -Wl,--wrap=arc4random drover_glibc_compat $<TARGET_OBJECTS:drover_glibc_compat>)

drover_find_archives(DROVER_GRPC_REFLECTION grpc++_reflection)
drover_find_archives(DROVER_TCMALLOC tcmalloc_minimal)

# Debian's libcurl has symbol versions and RHEL's has none, which the loader reports at every start. This import library has
# libcurl's name and symbols without versions. Only the linker reads it.
execute_process(COMMAND ${CMAKE_NM} --dynamic --defined-only ${CURL_LIBRARIES} OUTPUT_VARIABLE curl_symbols
                COMMAND_ERROR_IS_FATAL ANY)
string(REGEX MATCHALL "curl_[a-z_]+" curl_symbols "${curl_symbols}")
list(TRANSFORM curl_symbols REPLACE ".+" "void \\0(void) {}\n")
list(JOIN curl_symbols "" curl_symbols)
file(CONFIGURE OUTPUT curl_import.c CONTENT "${curl_symbols}")
add_library(drover_curl_import SHARED ${PROJECT_BINARY_DIR}/curl_import.c)
set_target_properties(drover_curl_import PROPERTIES OUTPUT_NAME curl SOVERSION 4 LIBRARY_OUTPUT_DIRECTORY curl_import)
set(CMAKE_SKIP_RPATH ON)

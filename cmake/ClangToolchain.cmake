# The clang that `scripts/setup fuzz` installs: version 22 if the distribution has it, and otherwise its newest.
file(GLOB installed /usr/bin/clang++-[0-9]*)
list(SORT installed COMPARE NATURAL ORDER DESCENDING)
find_program(CMAKE_CXX_COMPILER NAMES clang++-22 ${installed} clang++ REQUIRED)

# By itself, clang would take the standard library of the distribution's older GCC.
execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE libgcc COMMAND_ERROR_IS_FATAL ANY)
cmake_path(GET libgcc PARENT_PATH gcc_directory)
set(CMAKE_CXX_COMPILER_ARG1 --gcc-install-dir=${gcc_directory})

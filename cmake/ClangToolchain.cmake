# The clang that `scripts/setup fuzz` installs: version 19 if the distribution has it, and otherwise its newest.
file(GLOB installed /usr/bin/clang++-[0-9]*)
list(SORT installed COMPARE NATURAL ORDER DESCENDING)
find_program(CMAKE_CXX_COMPILER NAMES clang++-19 ${installed} clang++ REQUIRED)

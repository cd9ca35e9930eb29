// Text measured in terminal columns. UTF-8 in and out; bytes that are no UTF-8 count as one column.
#ifndef DROVER_CONTROLLER_CLI_RENDER_TEXT_H_
#define DROVER_CONTROLLER_CLI_RENDER_TEXT_H_

#include <string>
#include <vector>

#include "common/base/words.h"

namespace drover::cli {

// Columns that a terminal uses for `text`, which holds no escape sequences.
int DisplayWidth(const std::string& text);

// `text` where it fits `width` columns, else its beginning and "…". No part of a command stays.
std::string Truncate(const std::string& text, int width);

// `text` and spaces up to `width` columns; longer text stays as it is.
std::string PadRight(const std::string& text, int width);

// `line` with NUL for each space in a command or a request. A command ends with its clause; " . "
// is a path.
std::string WithCommandsAsWords(std::string line);

// Lines of at most `width` columns, broken at spaces; a word longer than a line is broken anywhere.
// Commands, requests and absolute paths stay whole, and may exceed the width. Line breaks in `text`
// are kept. Never empty. A width below 1 means no limit.
std::vector<std::string> Wrap(const std::string& text, int width);

// The rows that printed lines take on a terminal, which wraps them at `columns`; 0 means no limit.
int RowsOf(const std::string& printed, int columns);

// `text` without control characters: what other machines wrote must not drive the terminal. Tabs
// become a space; line feeds are kept.
std::string Sanitize(const std::string& text);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_RENDER_TEXT_H_

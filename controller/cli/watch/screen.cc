#include "controller/cli/watch/screen.h"

#include "common/base/words.h"
#include "controller/cli/render/text.h"

namespace drover::cli {

Screen::~Screen() {
  if (began_) out_ << "\x1b[?25h" << std::flush;
}

void Screen::Draw(const std::string& text, int columns) {
  if (began_ && text == drawn_) return;
  // One write for the whole frame, each line erased behind its end: no flicker.
  std::string frame;
  if (!began_) frame += "\x1b[?25l";
  if (rows_ > 0) frame += "\x1b[" + std::to_string(rows_) + "A\r";
  for (const std::string& line : SplitLines(text)) {
    // Behind a full row, that would erase its last character.
    const int width = DisplayWidth(Sanitize(line));
    frame += line + (columns > 0 && width > 0 && width % columns == 0 ? "\n" : "\x1b[K\n");
  }
  frame += "\x1b[J";
  out_ << frame << std::flush;
  drawn_ = text;
  rows_ = RowsOf(text, columns);
  began_ = true;
}

}  // namespace drover::cli

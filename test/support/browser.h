// A real browser for tests: Debian's chromium without a window, driven over the DevTools protocol
// (https://chromedevtools.github.io/devtools-protocol). The protocol runs over descriptors that
// only the two processes have, so that tests can run in parallel without ports.
//
// Elements are named by their attribute data-testid; of several, the first one counts.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/clock.h"
#include "common/base/result.h"
#include "common/json/json.h"

namespace mr::test {

struct Media {
  bool dark = false;
  bool print = false;
};

// In CSS pixels, from the top left of the window.
struct Point {
  double x = 0;
  double y = 0;
};
struct Stroke {
  Point from;
  Point to;
};

// One browser with one page and a new profile. One thread. No call waits for ever: what takes
// longer than its limit is kTimeout. If the browser has ended, calls return kUnavailable with the
// last lines of its log.
class Browser {
 public:
  static bool IsInstalled();
  static Result<std::unique_ptr<Browser>> Start();
  ~Browser();  // kills the browser and removes its profile
  Browser(const Browser&) = delete;
  Browser& operator=(const Browser&) = delete;

  // Returns when the page has loaded. Console() and Requests() start again from here.
  Status Open(const std::string& url);
  // The value of a JavaScript expression; if it is a promise, what it resolves to. Errors:
  // kInvalidArgument with the exception.
  Result<Json> Eval(const std::string& expression);
  // Waits until the element `testid` exists and `predicate` is true. This is a JavaScript
  // expression in which `e` is the element. A page that is about to be replaced does not count.
  Status WaitFor(std::string_view testid, const std::string& predicate = "true",
                 Duration limit = std::chrono::seconds(10));
  // Waits for the element and clicks on its middle. Errors: kInvalidArgument if a user could not
  // click there, because the element is hidden or covered.
  Status Click(std::string_view testid);
  // Moves the mouse without a button.
  Status Hover(Point to);
  // Presses the left button, moves the mouse, and releases it. With equal points it is a click.
  Status Drag(Point from, Point to);
  // Turns the wheel with Ctrl held down. Negative is up.
  Status CtrlWheel(Point at, double pixels);
  // Puts fingers on the screen, moves each one, and lifts them.
  Status Touch(const std::vector<Stroke>& fingers);
  // Presses a key: a character, or Enter, Tab, Escape, ArrowUp, ArrowDown, ArrowLeft, ArrowRight.
  // "Shift+" may come first.
  Status Key(std::string_view key);
  Status Resize(int width, int height);  // in CSS pixels
  Status Emulate(Media media);
  // Writes the whole page, not only the visible part, as a PNG file.
  Status Screenshot(const std::string& path);

  // What the page has written to the console, and its errors, dialogs and failed requests, as
  // "error: TEXT".
  std::vector<std::string> Console();
  // The URLs that the page has requested, itself first.
  std::vector<std::string> Requests();
  // Text with too little contrast (WCAG AA), controls without a name, and similar obstacles. Each
  // one is a sentence that names the element.
  Result<std::vector<std::string>> AccessibilityProblems();

 private:
  explicit Browser(std::string profile) : profile_(std::move(profile)) {}
  Status Launch();
  Status Attach();
  Result<Json> Call(const std::string& method, Json parameters = Json::object());
  Status Send(const std::string& method, Json parameters);
  Result<Json> Receive(Time deadline);
  void OnEvent(const Json& event);
  void CatchUp();
  tl::unexpected<Error> FailEnded() const;

  std::string profile_;  // a temporary directory
  int pid_ = -1;         // also the process group
  int socket_ = -1;
  std::string received_;  // the start of a message
  int64_t last_id_ = 0;
  std::string session_;  // of the page
  std::string loaded_;   // the last document that has loaded completely
  std::vector<std::string> console_;
  std::vector<std::string> requests_;
};

}  // namespace mr::test

#include "test/support/browser.h"

#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>

#include "common/base/strings.h"
#include "common/io/env.h"
#include "submit/local/child_process.h"
#include "test/support/paths.h"
#include "worker/process/start_program.h"

namespace mr::test {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration kCallMax = seconds(20);  // a first start on a busy machine takes several
constexpr Duration kPollInterval = milliseconds(20);

Time Later(Duration limit) { return SystemClock().Read().mono + limit; }

// A JavaScript expression for the element.
std::string Find(std::string_view testid) {
  const Json selector = StrCat("[data-testid=\"", testid, "\"]");
  return StrCat("document.querySelector(", DumpJson(selector), ")");
}

// A JavaScript function: where to click on an element, or why a user could not.
constexpr const char* kMiddleOf = R"js((e => {
  e.scrollIntoView({block: 'center', inline: 'center', behavior: 'instant'});
  const box = e.getClientRects()[0];
  if (!box) return 'is hidden';
  const [x, y] = [box.x + box.width / 2, box.y + box.height / 2];
  const top = document.elementFromPoint(x, y);
  return e.contains(top) ? {x, y} : 'is covered by ' + (top?.outerHTML ?? 'nothing').slice(0, 200);
}))js";

std::string DecodeBase64(std::string_view text) {
  std::string bytes;
  uint32_t bits = 0;
  int bit_count = 0;
  for (const char c : text) {
    if (c == '=') break;
    const int digit = c >= 'a'   ? c - 'a' + 26
                      : c >= 'A' ? c - 'A'
                      : c >= '0' ? c - '0' + 52
                      : c == '+' ? 62
                                 : 63;
    bits = bits << 6 | static_cast<uint32_t>(digit);
    bit_count += 6;
    if (bit_count < 8) continue;
    bit_count -= 8;
    bytes.push_back(static_cast<char>(bits >> bit_count & 0xff));
  }
  return bytes;
}

// One argument of console.log.
std::string ConsoleText(const Json& argument) {
  if (const auto value = argument.find("value"); value != argument.end())
    return value->is_string() ? value->get<std::string>() : DumpJson(*value);
  return argument.value("description", argument.value("type", "?"));
}

std::string ExceptionText(const Json& details) {
  const std::string text = details.value("text", "exception");
  return details.contains("exception") ? StrCat(text, " ", ConsoleText(details["exception"]))
                                       : text;
}

struct NamedKey {
  std::string_view name;
  int code;  // Windows' virtual key code, by which the browser finds the key's default action
  std::string_view text;
};
constexpr std::array<NamedKey, 7> kNamedKeys = {{{"Enter", 13, "\r"},
                                                 {"Tab", 9, ""},
                                                 {"Escape", 27, ""},
                                                 {"ArrowLeft", 37, ""},
                                                 {"ArrowUp", 38, ""},
                                                 {"ArrowRight", 39, ""},
                                                 {"ArrowDown", 40, ""}}};
constexpr int kCtrl = 2;
constexpr int kShift = 8;

constexpr int kStrokeSteps = 5;

Json PointOn(const Stroke& stroke, int step) {
  const double part = static_cast<double>(step) / kStrokeSteps;
  return {{"x", stroke.from.x + part * (stroke.to.x - stroke.from.x)},
          {"y", stroke.from.y + part * (stroke.to.y - stroke.from.y)}};
}

}  // namespace

bool Browser::IsInstalled() { return submit::InstalledProgram("chromium").has_value(); }

Result<std::unique_ptr<Browser>> Browser::Start() {
  MR_ASSIGN_OR_RETURN(std::string profile, CreateTemporaryDirectory("/tmp/mr-browser-"));
  std::unique_ptr<Browser> browser(new Browser(std::move(profile)));
  MR_RETURN_IF_ERROR(browser->Launch());
  MR_RETURN_IF_ERROR(browser->Attach());
  return browser;
}

Browser::~Browser() {
  if (socket_ >= 0) ::close(socket_);
  if (pid_ > 0) {
    ::kill(-pid_, SIGKILL);
    ::waitpid(pid_, nullptr, 0);
  }
  // Killed helper processes may still finish a write, and so add a file to a directory that is
  // being removed.
  const Time deadline = Later(seconds(2));
  while (!PosixEnv().RemoveTree(profile_) && SystemClock().Read().mono < deadline)
    ::poll(nullptr, 0, 10);
}

Status Browser::Launch() {
  MR_ASSIGN_OR_RETURN(const std::string chromium, submit::InstalledProgram("chromium"));
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
    return FailErrno(errno, "cannot create a socket for the browser");
  socket_ = ends[0];
  worker::ProgramStart start;
  // The browser reads from descriptor 3 and writes to descriptor 4.
  start.arguments = {
      "/bin/sh",
      "-c",
      "export HOME=\"$1\"; shift; exec \"$@\" 3<&0 4>&1 </dev/null >\"$HOME/log\" 2>&1",
      "sh",
      profile_,
      chromium,
      "--remote-debugging-pipe",
      "--headless=new",
      "--no-sandbox",
      "--disable-gpu",
      "--hide-scrollbars",  // pages get the whole width
      "--disable-dev-shm-usage",
      StrCat("--user-data-dir=", profile_, "/data"),
      "--no-first-run",
      "--disable-background-networking",
      "--disable-breakpad",
      "about:blank"};
  start.input = start.output = ends[1];
  start.own_group = true;
  pid_ = worker::StartProgram(start);
  ::close(ends[1]);
  if (pid_ < 0) return Fail(ErrorCode::kIo, "cannot start /bin/sh for the browser");
  return {};
}

Status Browser::Attach() {
  // The page may appear a moment after the browser answers.
  const Time deadline = Later(kCallMax);
  while (session_.empty()) {
    MR_ASSIGN_OR_RETURN(const Json answer, Call("Target.getTargets"));
    for (const Json& target : answer["targetInfos"]) {
      if (target.value("type", "") != "page") continue;
      MR_ASSIGN_OR_RETURN(
          const Json attached,
          Call("Target.attachToTarget", {{"targetId", target["targetId"]}, {"flatten", true}}));
      session_ = attached.value("sessionId", "");
      break;
    }
    if (SystemClock().Read().mono > deadline)
      return Fail(ErrorCode::kTimeout, "the browser has opened no page");
  }
  for (const char* domain : {"Page", "Runtime", "Log", "Network"})
    MR_RETURN_IF_ERROR(Call(StrCat(domain, ".enable")));
  MR_RETURN_IF_ERROR(Call("Page.setLifecycleEventsEnabled", {{"enabled", true}}));
  return Resize(1280, 900);
}

// ---- the protocol: JSON objects that end with a zero byte ---------------------------------------

tl::unexpected<Error> Browser::FailEnded() const {
  const std::string log = ReadWholeFile(PosixEnv(), profile_ + "/log").value_or("");
  return Fail(ErrorCode::kUnavailable,
              StrCat("the browser has ended: ",
                     log.substr(log.size() - std::min<size_t>(log.size(), 1000))));
}

Status Browser::Send(const std::string& method, Json parameters) {
  Json message = {{"id", ++last_id_}, {"method", method}, {"params", std::move(parameters)}};
  if (!session_.empty()) message["sessionId"] = session_;
  const std::string text = DumpJson(message) + '\0';
  for (size_t sent = 0; sent < text.size();) {
    const ssize_t count = ::send(socket_, text.data() + sent, text.size() - sent, MSG_NOSIGNAL);
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return FailEnded();
    sent += static_cast<size_t>(count);
  }
  return {};
}

Result<Json> Browser::Receive(Time deadline) {
  size_t end = 0;
  while ((end = received_.find('\0')) == std::string::npos) {
    const auto left = std::chrono::ceil<milliseconds>(deadline - SystemClock().Read().mono);
    pollfd readable{socket_, POLLIN, 0};
    if (left.count() <= 0 || ::poll(&readable, 1, static_cast<int>(left.count())) == 0)
      return Fail(ErrorCode::kTimeout, "the browser does not answer");
    std::array<char, 65536> buffer;
    const ssize_t count = ::recv(socket_, buffer.data(), buffer.size(), MSG_DONTWAIT);
    if (count < 0 && (errno == EINTR || errno == EAGAIN)) continue;
    if (count <= 0) return FailEnded();
    received_.append(buffer.data(), static_cast<size_t>(count));
  }
  Json message = Json::parse(received_.begin(), received_.begin() + static_cast<ptrdiff_t>(end),
                             nullptr, false);
  received_.erase(0, end + 1);
  if (!message.is_object()) return Fail(ErrorCode::kDataLoss, "the browser sent no JSON object");
  return message;
}

Result<Json> Browser::Call(const std::string& method, Json parameters) {
  MR_RETURN_IF_ERROR(Send(method, std::move(parameters)));
  const int64_t id = last_id_;
  const Time deadline = Later(kCallMax);
  while (true) {
    auto message = Receive(deadline);
    if (!message) return Fail(message.error().code, StrCat(method, ": ", message.error().text));
    if (message->contains("method")) OnEvent(*message);
    if (message->value("id", int64_t{0}) != id) continue;
    if (message->contains("error"))
      return Fail(ErrorCode::kInvalidArgument,
                  StrCat(method, ": ", (*message)["error"].value("message", "refused")));
    return (*message)["result"];
  }
}

void Browser::OnEvent(const Json& event) {
  const std::string method = event.value("method", "");
  const Json parameters = event.value("params", Json::object());
  if (method == "Page.lifecycleEvent") {
    if (parameters.value("name", "") == "load") loaded_ = parameters.value("loaderId", "");
  } else if (method == "Network.requestWillBeSent") {
    requests_.push_back(parameters["request"].value("url", ""));
  } else if (method == "Runtime.consoleAPICalled") {
    std::string line = parameters.value("type", "log") + ":";
    for (const Json& argument : parameters["args"]) line += " " + ConsoleText(argument);
    console_.push_back(std::move(line));
  } else if (method == "Runtime.exceptionThrown") {
    console_.push_back("error: " + ExceptionText(parameters["exceptionDetails"]));
  } else if (method == "Log.entryAdded") {
    const Json& entry = parameters["entry"];
    console_.push_back(StrCat(entry.value("level", "error"), ": ", entry.value("text", ""), " ",
                              entry.value("url", "")));
  } else if (method == "Page.javascriptDialogOpening") {
    console_.push_back("error: dialog: " + parameters.value("message", ""));
    // The page stands still until the dialog is closed. The answer is skipped by Call.
    (void)Send("Page.handleJavaScriptDialog", {{"accept", false}});
  } else if (method == "Inspector.targetCrashed") {
    console_.push_back("error: the page has crashed");
  }
}

// ---- the page -----------------------------------------------------------------------------------

Status Browser::Open(const std::string& url) {
  CatchUp();
  console_.clear();
  requests_.clear();
  MR_ASSIGN_OR_RETURN(const Json answer, Call("Page.navigate", {{"url", url}}));
  if (answer.contains("errorText"))
    return Fail(ErrorCode::kUnavailable,
                StrCat("cannot open ", url, ": ", answer.value("errorText", "")));
  const std::string document = answer.value("loaderId", "");  // none if only the #fragment changes
  const Time deadline = Later(kCallMax);
  while (!document.empty() && loaded_ != document) {
    const auto event = Receive(deadline);
    if (!event)
      return Fail(event.error().code, StrCat(url, " has not loaded: ", event.error().text));
    OnEvent(*event);
  }
  return {};
}

Result<Json> Browser::Eval(const std::string& expression) {
  MR_ASSIGN_OR_RETURN(const Json answer, Call("Runtime.evaluate", {{"expression", expression},
                                                                   {"awaitPromise", true},
                                                                   {"userGesture", true},
                                                                   {"returnByValue", true}}));
  if (answer.contains("exceptionDetails"))
    return Fail(ErrorCode::kInvalidArgument, ExceptionText(answer["exceptionDetails"]));
  return answer["result"].value("value", Json());  // undefined has no value
}

Status Browser::WaitFor(std::string_view testid, const std::string& predicate, Duration limit) {
  const std::string condition =
      StrCat("(e => e !== null && !e.closest('[aria-busy=true]') && Boolean(", predicate, "))(",
             Find(testid), ")");
  const Time deadline = Later(limit);
  std::string problem;
  while (true) {
    const auto fulfilled = Eval(condition);
    if (fulfilled && *fulfilled == true) return {};
    // While a page is being replaced, every expression fails.
    if (!fulfilled && fulfilled.error().code != ErrorCode::kInvalidArgument)
      return Fail(fulfilled.error());
    problem = fulfilled ? "" : fulfilled.error().text;
    if (SystemClock().Read().mono >= deadline) break;
    const Time next = Later(kPollInterval);
    while (const auto event = Receive(next)) OnEvent(*event);
  }
  const auto element = Eval(StrCat("(", Find(testid), "?.outerHTML ?? 'missing').slice(0, 500)"));
  return Fail(ErrorCode::kTimeout,
              StrCat("after ", std::chrono::duration<double>(limit).count(), " s, ", testid,
                     " does not fulfil `", predicate, "`: ",
                     element ? element->get<std::string>() : element.error().text, " ", problem));
}

Status Browser::Click(std::string_view testid) {
  MR_RETURN_IF_ERROR(WaitFor(testid));
  MR_ASSIGN_OR_RETURN(const Json place, Eval(StrCat(kMiddleOf, "(", Find(testid), ")")));
  if (place.is_string())
    return Fail(ErrorCode::kInvalidArgument, StrCat(testid, " ", place.get<std::string>()));
  for (const char* type : {"mousePressed", "mouseReleased"})
    MR_RETURN_IF_ERROR(Call("Input.dispatchMouseEvent", {{"type", type},
                                                         {"x", place["x"]},
                                                         {"y", place["y"]},
                                                         {"button", "left"},
                                                         {"clickCount", 1}}));
  return {};
}

Status Browser::Hover(Point to) {
  MR_RETURN_IF_ERROR(
      Call("Input.dispatchMouseEvent", {{"type", "mouseMoved"}, {"x", to.x}, {"y", to.y}}));
  return {};
}

Status Browser::Drag(Point from, Point to) {
  const auto send = [&](const char* type, int step) {
    Json event = PointOn({from, to}, step);
    event.update({{"type", type}, {"button", "left"}, {"clickCount", 1}});
    return Call("Input.dispatchMouseEvent", event);
  };
  MR_RETURN_IF_ERROR(Hover(from));
  MR_RETURN_IF_ERROR(send("mousePressed", 0));
  for (int step = 1; step <= kStrokeSteps; ++step) MR_RETURN_IF_ERROR(send("mouseMoved", step));
  MR_RETURN_IF_ERROR(send("mouseReleased", kStrokeSteps));
  return {};
}

Status Browser::CtrlWheel(Point at, double pixels) {
  MR_RETURN_IF_ERROR(Call("Input.dispatchMouseEvent", {{"type", "mouseWheel"},
                                                       {"x", at.x},
                                                       {"y", at.y},
                                                       {"deltaX", 0},
                                                       {"deltaY", pixels},
                                                       {"modifiers", kCtrl}}));
  return {};
}

Status Browser::Touch(const std::vector<Stroke>& fingers) {
  for (int step = 0; step <= kStrokeSteps; ++step) {
    Json points = Json::array();
    for (const Stroke& finger : fingers) {
      Json point = PointOn(finger, step);
      point["id"] = points.size();
      points.push_back(std::move(point));
    }
    MR_RETURN_IF_ERROR(
        Call("Input.dispatchTouchEvent",
             {{"type", step == 0 ? "touchStart" : "touchMove"}, {"touchPoints", points}}));
  }
  MR_RETURN_IF_ERROR(
      Call("Input.dispatchTouchEvent", {{"type", "touchEnd"}, {"touchPoints", Json::array()}}));
  return {};
}

Status Browser::Key(std::string_view key) {
  const bool shift = key.starts_with("Shift+");
  if (shift) key.remove_prefix(6);
  const auto named = std::find_if(kNamedKeys.begin(), kNamedKeys.end(),
                                  [&](const NamedKey& known) { return known.name == key; });
  Json event = {{"type", "keyDown"}, {"key", key}, {"modifiers", shift ? kShift : 0}};
  if (named != kNamedKeys.end()) {
    event["windowsVirtualKeyCode"] = named->code;
    if (!named->text.empty()) event["text"] = named->text;
  } else if (key.size() == 1) {
    event["text"] = key;
  } else {
    return Fail(ErrorCode::kInvalidArgument, StrCat("no such key: ", key));
  }
  MR_RETURN_IF_ERROR(Call("Input.dispatchKeyEvent", event));
  event["type"] = "keyUp";
  event.erase("text");
  MR_RETURN_IF_ERROR(Call("Input.dispatchKeyEvent", event));
  return {};
}

Status Browser::Resize(int width, int height) {
  MR_RETURN_IF_ERROR(
      Call("Emulation.setDeviceMetricsOverride",
           {{"width", width}, {"height", height}, {"deviceScaleFactor", 1}, {"mobile", false}}));
  return {};
}

Status Browser::Emulate(Media media) {
  const Json scheme = {{"name", "prefers-color-scheme"}, {"value", media.dark ? "dark" : "light"}};
  MR_RETURN_IF_ERROR(Call("Emulation.setEmulatedMedia", {{"media", media.print ? "print" : ""},
                                                         {"features", Json::array({scheme})}}));
  return {};
}

Status Browser::Screenshot(const std::string& path) {
  MR_ASSIGN_OR_RETURN(const Json metrics, Call("Page.getLayoutMetrics"));
  Json whole = metrics["cssContentSize"];
  whole["scale"] = 1;
  MR_ASSIGN_OR_RETURN(const Json image, Call("Page.captureScreenshot",
                                             {{"captureBeyondViewport", true}, {"clip", whole}}));
  MR_RETURN_IF_ERROR(PosixEnv().CreateDirectories(ParentPath(path)));
  return ReplaceFile(PosixEnv(), path, DecodeBase64(image.value("data", "")));
}

// The browser sends events in order, so that all earlier ones arrive before an answer.
void Browser::CatchUp() {
  if (const auto answer = Eval("0"); !answer) console_.push_back("error: " + answer.error().text);
}

std::vector<std::string> Browser::Console() {
  CatchUp();
  return console_;
}

std::vector<std::string> Browser::Requests() {
  CatchUp();
  return requests_;
}

Result<std::vector<std::string>> Browser::AccessibilityProblems() {
  MR_ASSIGN_OR_RETURN(const std::string script,
                      ReadWholeFile(PosixEnv(), MR_SOURCE_DIR "/test/support/accessibility.js"));
  MR_ASSIGN_OR_RETURN(const Json problems, Eval(script));
  return problems.get<std::vector<std::string>>();
}

}  // namespace mr::test

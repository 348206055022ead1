// Load for the coordinator's web server: COUNT open pages, which ask what the page's script asks.
// One thread serves all of them and does as little as possible, because it shares the processors
// with the coordinator.
//
//   usage: viewers URL PAGES COUNT SECONDS [RUDE]
//   prints: how many answers came, how many of them said "unchanged" or were errors, how many
//           questions got no answer, and the bytes
//
// PAGES: addresses of page_requests.h with commas, which the viewers open in turn: /,/jobs/j2. A #
//        stands for the viewer's number.
// RUDE: how many clients that read very slowly there are besides, and as many that send garbage.
//       The first page must then be that of a job.
#include <arpa/inet.h>
#include <httplib.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <deque>
#include <iostream>
#include <list>
#include <random>
#include <sstream>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "test/bench/page_requests.h"

namespace {

using Clock = std::chrono::steady_clock;
using Time = Clock::time_point;
using std::chrono::milliseconds;

constexpr milliseconds kRound{1000};
constexpr milliseconds kShortestPause{50};
constexpr milliseconds kPatience{5000};

struct Counts {
  int answers = 0;
  int unchanged = 0;  // of these, without a body
  int errors = 0;     // of these, with a status from 400 on
  int lost = 0;
  uint64_t bytes = 0;
};

int NumberOf(std::string_view text) {
  int number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

// The value of a field in the head of an answer, or nothing.
std::string_view FieldOf(std::string_view head, std::string_view name) {
  const size_t at = head.find(name);
  if (at == std::string_view::npos) return {};
  const size_t begin = at + name.size();
  return head.substr(begin, head.find('\r', begin) - begin);
}

// An open page with one connection, which it opens again when the server has closed it.
class Viewer {
 public:
  Viewer(const std::string& address, const std::string& page, unsigned seed, Counts& counts)
      : address_(address), random_(seed * 7919), counts_(counts) {
    for (const mr::bench::PageRequest& request : mr::bench::RequestsOfPage(page))
      repeated_.push_back({request});
    due_ = Clock::now() + milliseconds(random_() % 5000);
  }
  ~Viewer() { Disconnect(); }
  Viewer(const Viewer&) = delete;
  Viewer& operator=(const Viewer&) = delete;

  int socket() const { return socket_; }  // -1: none
  Time due() const { return due_; }       // when to call OnTime

  // The next round begins, or the answer is late.
  void OnTime(Time now) {
    if (!questions_.empty()) return Lose(now);
    began_ = now;
    for (Question& question : repeated_)
      if (question.valid_until <= now) questions_.push_back(&question);
    if (questions_.empty())
      due_ = now + kRound;
    else
      Ask(now);
  }

  void OnReadable(Time now) {
    static std::array<char, 1u << 20> buffer;
    const ssize_t got = ::recv(socket_, buffer.data(), buffer.size(), 0);
    if (got > 0) {
      received_.append(buffer.data(), static_cast<size_t>(got));
      return TakeAnswer(now);
    }
    const bool was_closed_before = is_reused_ && received_.empty();
    Disconnect();
    if (questions_.empty()) return;
    was_closed_before ? Ask(now) : Lose(now);
  }

 private:
  struct Question {
    mr::bench::PageRequest request;
    std::string tag = {};
    Time valid_until = {};
  };

  void Ask(Time now) {
    due_ = now + kPatience;
    is_reused_ = socket_ >= 0;
    if (!is_reused_) Connect();
    const Question& question = *questions_.front();
    const bool waits = question.request.may_wait && !question.tag.empty();
    std::string request = "GET /api/v1" + question.request.target + (waits ? "?wait=1s" : "") +
                          " HTTP/1.1\r\nHost: " + address_ +
                          "\r\nAccept-Encoding: gzip\r\nCache-Control: max-stale\r\n";
    if (!question.tag.empty()) request += "If-None-Match: " + question.tag + "\r\n";
    request += "\r\n";
    if (::send(socket_, request.data(), request.size(), MSG_NOSIGNAL) >= 0) return;
    Disconnect();
    is_reused_ ? Ask(now) : Lose(now);
  }

  void TakeAnswer(Time now) {
    const size_t end = received_.find("\r\n\r\n");
    if (end == std::string::npos) return;
    const std::string_view head = std::string_view(received_).substr(0, end + 2);
    const int status = NumberOf(head.substr(head.find(' ') + 1));
    const int body_bytes = status == 304 ? 0 : NumberOf(FieldOf(head, "Content-Length: "));
    if (received_.size() < end + 4 + static_cast<size_t>(body_bytes)) return;
    ++counts_.answers;
    counts_.bytes += received_.size();
    if (status == 304) ++counts_.unchanged;
    Question& question = *questions_.front();
    if (const std::string_view tag = FieldOf(head, "ETag: "); !tag.empty()) question.tag = tag;
    question.valid_until =
        std::max(began_ + std::chrono::seconds(question.request.seconds),
                 now + std::chrono::seconds(NumberOf(FieldOf(head, "Cache-Control: max-age="))));
    const bool ends = FieldOf(head, "Connection: ") == "close";
    received_.clear();
    if (ends) Disconnect();
    questions_.pop_front();
    if (status >= 400) {
      ++counts_.errors;
      return Rest(now);
    }
    if (!questions_.empty()) return Ask(now);
    due_ = std::max(now + kShortestPause, began_ + kRound);
  }

  void Lose(Time now) {
    ++counts_.lost;
    Disconnect();
    Rest(now);
  }
  void Rest(Time now) {
    questions_.clear();
    due_ = now + milliseconds(1000 + random_() % 2000);
  }

  // A connection that is not there at once fails when it is used.
  void Connect() {
    const size_t colon = address_.find(':');
    sockaddr_in to{};
    to.sin_family = AF_INET;
    to.sin_port = htons(static_cast<uint16_t>(NumberOf(address_.substr(colon + 1))));
    ::inet_pton(AF_INET, address_.substr(0, colon).c_str(), &to.sin_addr);
    socket_ = ::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    ::connect(socket_, reinterpret_cast<const sockaddr*>(&to), sizeof to);
  }
  void Disconnect() {
    if (socket_ >= 0) ::close(socket_);
    socket_ = -1;
    received_.clear();
  }

  const std::string address_;  // IP:PORT
  std::minstd_rand random_;
  Counts& counts_;
  std::vector<Question> repeated_;

  Time began_;  // the round
  Time due_;
  std::deque<Question*> questions_;  // the first one is asked, the others come after it
  int socket_ = -1;
  bool is_reused_ = false;  // the connection has served earlier questions
  std::string received_;
};

void View(std::list<Viewer>& viewers, Time until) {
  std::vector<pollfd> sockets(viewers.size());
  for (Time now = Clock::now(); now < until; now = Clock::now()) {
    Time next = until;
    size_t i = 0;
    for (Viewer& viewer : viewers) {
      if (viewer.due() <= now) viewer.OnTime(now);
      next = std::min(next, viewer.due());
      sockets[i++] = {viewer.socket(), POLLIN, 0};
    }
    const auto patience = std::chrono::ceil<milliseconds>(next - now).count();
    ::poll(sockets.data(), sockets.size(), static_cast<int>(std::max<int64_t>(patience, 0)));
    now = Clock::now();
    i = 0;
    for (Viewer& viewer : viewers) {
      if (sockets[i++].revents != 0) viewer.OnReadable(now);
    }
  }
}

// Takes the largest answer in small pieces.
void ReadSlowly(const std::string& url, const std::string& job_page, Time until) {
  while (Clock::now() < until) {
    httplib::Client client(url);
    client.set_connection_timeout(1);
    client.set_read_timeout(1);
    client.Get("/api/v1" + job_page + "/timeline?width=4000", [&](const char*, size_t) {
      std::this_thread::sleep_for(milliseconds(100));
      return Clock::now() < until;
    });
    std::this_thread::sleep_for(milliseconds(100));
  }
}

void SendGarbage(const std::string& url, unsigned seed, Time until) {
  std::minstd_rand random(seed);
  while (Clock::now() < until) {
    std::string path = "/api/v1/jobs/";
    for (int i = 0; i < 200; ++i) path += static_cast<char>(random() % 255 + 1);
    httplib::Client client(url);
    client.set_connection_timeout(1);
    client.set_read_timeout(1);
    client.set_url_encode(false);
    client.Get(path);
    std::this_thread::sleep_for(milliseconds(100));
  }
}

}  // namespace

int main(int argc, char** argv) {
  const std::string url = argc > 1 ? argv[1] : "";
  std::vector<std::string> pages;
  std::istringstream list(argc > 2 ? argv[2] : "");
  for (std::string page; std::getline(list, page, ',');) pages.push_back(page);
  const auto is_unknown = [](const auto& page) { return mr::bench::RequestsOfPage(page).empty(); };
  if (argc < 5 || argc > 6 || !url.starts_with("http://") || pages.empty() ||
      std::ranges::any_of(pages, is_unknown)) {
    std::cerr << "usage: viewers URL PAGES COUNT SECONDS [RUDE]\n";
    return 2;
  }
  const Time until = Clock::now() + std::chrono::seconds(NumberOf(argv[4]));
  std::vector<std::thread> rude;
  for (int i = 0; i < (argc == 6 ? NumberOf(argv[5]) : 0); ++i) {
    rude.emplace_back([&] { ReadSlowly(url, pages.front(), until); });
    rude.emplace_back([&, i] { SendGarbage(url, static_cast<unsigned>(i), until); });
  }
  Counts counts;
  std::list<Viewer> viewers;
  for (int i = 0; i < NumberOf(argv[3]); ++i) {
    std::string page = pages[static_cast<size_t>(i) % pages.size()];
    if (const size_t mark = page.find('#'); mark != std::string::npos)
      page.replace(mark, 1, std::to_string(i));
    viewers.emplace_back(url.substr(7), page, static_cast<unsigned>(i + 1), counts);
  }
  View(viewers, until);
  for (std::thread& thread : rude) thread.join();
  std::cout << "answers " << counts.answers << " unchanged " << counts.unchanged << " errors "
            << counts.errors << " lost " << counts.lost << " bytes " << counts.bytes << "\n";
  return 0;
}

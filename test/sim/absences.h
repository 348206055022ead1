// Measures how long each worker has been out of contact, from the messages that really arrived.
// Time counts only while a coordinator runs, so an absent coordinator makes no worker absent.
#pragma once

#include <cstdint>
#include <map>

#include "test/sim/network.h"
#include "test/sim/world.h"

namespace mr::sim {

class Absences {
 public:
  Absences(const World& world, Duration lease) : world_(world), lease_(lease) {}

  // How long coordinators have run so far, by their own clocks.
  Duration Uptime() const { return uptime_ + (world_.elapsed() - since_) * speed_percent_ / 100; }
  // Also counts the time for which they were frozen, which only leases forgive.
  Duration Lifetime() const { return Uptime() + frozen_for_ + CurrentFreeze(); }
  void SetClockSpeed(int64_t percent, bool has_core) {
    frozen_for_ += CurrentFreeze();
    is_frozen_ = has_core && percent == 0;
    uptime_ = Uptime();
    since_ = world_.elapsed();
    speed_percent_ = percent;
  }

  // A worker has got the answer to a report or registration that it first sent at Uptime() `sent`.
  void OnContact(HostId host, Duration sent) {
    Contact& contact = contacts_[host];
    contact = {.sent = sent, .ended_absence = IsOverdue(contact)};
  }
  // A worker has announced that it leaves.
  void OnFarewell(HostId host) { contacts_[host].has_left = true; }

  // Whether the worker has left, or has been out of contact for a lease. An absence includes the
  // exchange that ends it, in which the worker learns what was decided without it.
  bool IsAbsent(HostId host) const {
    const Contact& contact = contacts_.at(host);
    return contact.ended_absence || IsOverdue(contact);
  }

 private:
  struct Contact {
    Duration sent{};
    bool ended_absence = false;
    bool has_left = false;
  };
  Duration CurrentFreeze() const { return is_frozen_ ? world_.elapsed() - since_ : Duration{}; }
  bool IsOverdue(const Contact& last) const {
    return last.has_left || Uptime() - last.sent >= lease_;
  }

  const World& world_;
  const Duration lease_;
  Duration uptime_{};      // at since_
  Duration frozen_for_{};  // at since_
  bool is_frozen_ = false;
  Duration since_{};
  int64_t speed_percent_ = 100;
  std::map<HostId, Contact> contacts_;
};

}  // namespace mr::sim

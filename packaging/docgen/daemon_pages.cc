// The pages of both daemons.
#include "common/base/exit_codes.h"
#include "common/base/strings.h"
#include "coordinator/server/server_options.h"
#include "packaging/docgen/pages.h"
#include "worker/agent/worker_options.h"

namespace mr::docgen {
namespace {

constexpr std::string_view kCoordinatorText =
    "Workers and clients connect to --listen. With --state-dir, jobs survive a restart; three or "
    "five coordinators with --peers also survive the loss of a machine.";

constexpr std::string_view kWorkerText =
    "Each slot runs one task at a time, in a process of its own (mrtask). Map outputs stay in "
    "--scratch until no job needs them.";

// The commands of coordinator/server/operator.cc.
constexpr std::string_view kStateCommands =
    R"(They work on the state directory of a coordinator that is stopped, to set up a group or to
replace a lost disk.
.Bl -tag -width Ds
.It Ic bootstrap Fl \-state\-dir Ar DIR Fl \-node Ar N Fl \-peers Ar MEMBERS Op Fl \-cluster Ar NAME
creates a member of a new group.
Run it once on each member, with the same
.Ar MEMBERS .
.It Ic inspect Fl \-state\-dir Ar DIR
shows the group, its members, the term, the last entry and the jobs.
.It Ic export Fl \-state\-dir Ar DIR Fl \-output Ar FILE
writes the state to a new file.
.It Ic restore Fl \-state\-dir Ar DIR Fl \-from Ar FILE Oo Fl \-replace Oc Op Fl \-peers Ar MEMBERS Fl \-node Ar N
creates a group from an exported file.
Run it on each member, with the same file.
Without
.Fl \-peers ,
the result is the state of a coordinator without a group.
.Fl \-replace
moves the old state aside.
.El
)";

std::string DaemonOptions(const std::vector<DaemonOption>& own) {
  std::string text = StrCat(Section("OPTIONS"), kListBegin);
  for (const std::vector<DaemonOption>& rows : {own, CommonOptionRows()}) {
    for (const DaemonOption& row : rows) {
      std::string note;
      if (!row.variable.empty()) note = StrCat("The variable ", row.variable, " sets it, too.");
      if (row.live) note += StrCat(note.empty() ? "" : " ", "SIGHUP changes it.");
      text += OptionItem(row.option, note);
    }
  }
  return StrCat(text, OptionItem({"help", 'h', OptionKind::kFlag, "", "show help"}), kListEnd);
}

MadeFile DaemonPage(const DaemonInfo& about, std::string_view description,
                    const std::vector<DaemonOption>& options, std::string_view more) {
  const std::string file = about.name + ".8";
  return {file,
          StrCat(PageHead(about.name, 8, about.summary), Section("SYNOPSIS"),
                 ".Nm\n.Op Ar options\n", Section("DESCRIPTION"), Running(description), more,
                 DaemonOptions(options), Section("SIGNALS"), kListBegin,
                 Item("SIGTERM", "stop; a worker first gives its tasks --drain-timeout"),
                 Item("SIGHUP", "read the configuration again, and reopen the log file"),
                 Item("SIGUSR1", "log what is running"), kListEnd, Section("FILES"), kListBegin,
                 Item("/etc/mr/mr.toml", StrCat("read unless there is --config; the tables are [",
                                                about.table, "], [log] and [auth]")),
                 kListEnd, ExitCodesSection(kDaemonExitCodes), ExamplesSection(about.examples),
                 SeeAlsoSection(about.name))};
}

}  // namespace

std::vector<MadeFile> DaemonPages() {
  coordinator::ServerOptions coordinator;
  worker::WorkerOptions worker;
  return {DaemonPage(coordinator::AboutServer(), kCoordinatorText, OptionsOf(coordinator),
                     StrCat(".Ss Commands for the state directory\n", kStateCommands)),
          DaemonPage(worker::AboutWorker(), kWorkerText, OptionsOf(worker), "")};
}

}  // namespace mr::docgen

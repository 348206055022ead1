#include "common/wire/map_outputs.h"

#include <gtest/gtest.h>

#include "common/base/strings.h"
#include "common/wire/codec.h"

namespace mr::wire {
namespace {

std::vector<MapOutput> ManyOutputs(uint32_t maps) {
  std::vector<MapOutput> list;
  for (uint32_t map = 0; map < maps; ++map) {
    const uint64_t worker = map % 7;
    const uint64_t epoch = map < maps / 2 ? 1'800'000'000'000 : 1'800'000'000'001;
    list.push_back({{{JobId{3, 0x123456789abcdef0}, Phase::kMap, map}, map % 3, epoch},
                    {WorkerId{worker}, SessionId{worker << 40}},
                    StrCat("tcp://worker-", worker, ".example.org:41234")});
  }
  return list;
}

ToTaskMessage Assign(const MapOutputs& outputs) {
  RunAttempt run;
  ReduceWork& work = run.assignment.work.emplace<ReduceWork>();
  work.sources = outputs;
  ToTaskMessage message;
  message.body = std::move(run);
  return message;
}

TEST(MapOutputs, Message_HasAFewBytesForEach) {
  const MapOutputs outputs = ManyOutputs(10'000);
  const std::string bytes = Encode(Assign(outputs));
  EXPECT_LT(bytes.size(), 80'000u);
  const auto decoded = Decode<ToTaskMessage>(bytes);
  ASSERT_TRUE(decoded.has_value()) << decoded.error().text;
  const auto& run = std::get<RunAttempt>(decoded->body);
  EXPECT_TRUE(std::get<ReduceWork>(run.assignment.work).sources == outputs);
}

TEST(MapOutputs, CopyOfEachOutput_DoesNotRepeatItsWorker) {
  std::vector<MapOutput> list = ManyOutputs(10'000);
  for (size_t i = 1; i < list.size(); ++i) list[i].copy = StrCat("1800000000000-", i);
  const MapOutputs outputs = list;
  EXPECT_LT(Encode(Assign(outputs)).size(), 320'000u);
  MapOutputTable table = outputs.Table();
  EXPECT_TRUE(MapOutputs::From(table) == outputs);
  table.copy_places.back() = static_cast<uint32_t>(table.copies.size());
  EXPECT_FALSE(MapOutputs::From(table));
  table.copy_places.pop_back();
  EXPECT_FALSE(MapOutputs::From(table));
}

TEST(MapOutputs, SameTableAgain_SharesTheList) {
  MapOutputs sent = ManyOutputs(20);
  const auto receive = [&sent] {
    const ToTaskMessage message = Decode<ToTaskMessage>(Encode(Assign(sent))).value();
    EXPECT_EQ(Encode(message), Encode(Assign(sent)));
    return std::get<ReduceWork>(std::get<RunAttempt>(message.body).assignment.work).sources;
  };
  MapOutputs first = receive();
  EXPECT_EQ(&first.list(), &receive().list());
  first.Edit().pop_back();
  EXPECT_EQ(receive().size(), 20u);
  sent.Edit().back().attempt.number = 9;
  EXPECT_EQ(receive().back().attempt.number, 9u);
}

TEST(MapOutputs, Edit_ChangesNoOtherCopy) {
  const MapOutputs outputs = ManyOutputs(3);
  const std::string before = Encode(Assign(outputs));
  MapOutputs changed = outputs;
  changed.Edit()[1].endpoint = "ipc:///elsewhere";
  EXPECT_EQ(outputs[1].endpoint, "tcp://worker-1.example.org:41234");
  EXPECT_EQ(changed[1].endpoint, "ipc:///elsewhere");
  EXPECT_NE(Encode(Assign(changed)), before);
  EXPECT_EQ(Encode(Assign(outputs)), before);
  MapOutputs own = ManyOutputs(3);
  (void)Encode(Assign(own));
  own.Edit().pop_back();
  EXPECT_NE(Encode(Assign(own)), before) << "the old encoding is used";
}

TEST(MapOutputs, TableThatContradictsItself_IsRefused) {
  const MapOutputTable good = MapOutputs(ManyOutputs(2)).Table();
  EXPECT_TRUE(MapOutputs::From(good));
  MapOutputTable cut = good, no_life = good, no_holder = good;
  cut.numbers.pop_back();
  no_life.numbers[2] = static_cast<uint32_t>(good.lives.size());
  no_holder.numbers[7] = static_cast<uint32_t>(good.holders.size());
  for (const MapOutputTable& bad : {cut, no_life, no_holder}) EXPECT_FALSE(MapOutputs::From(bad));
}

}  // namespace
}  // namespace mr::wire

#include "agent/types/iscsi/registrations.h"

#include <gtest/gtest.h>

#include <filesystem>
#include "agent/types/iscsi/reservation_folder.h"
#include "ccm/base/replace_file.h"
#include "tests/unit/agent/temp_folder.h"

namespace hapair::block {
namespace {

// As Linux 6.1 writes it.
std::string saved_text() {
  const std::string target =
      "target_fabric=iSCSI\ntarget_node=iqn.2026-01.org.example:a\ntpgt=1\nport_rtpi=1\ntarget_lun=0\n";
  return "PR_REG_START: 0\ninitiator_fabric=iSCSI\ninitiator_node=iqn.2026-01.org.example:one\n"
         "initiator_sid=00023d000002\nsa_res_key=18446744073709551615\nres_holder=1\nres_type=08\nres_scope=00\n"
         "res_all_tg_pt=0\nmapped_lun=0\n" +
         target +
         "PR_REG_END: 0\n"
         "PR_REG_START: 1\ninitiator_fabric=iSCSI\ninitiator_node=iqn.2026-01.org.example:two\nsa_res_key=2\n"
         "res_holder=0\nres_all_tg_pt=1\nmapped_lun=0\n" +
         target + "PR_REG_END: 1\n" + '\0';
}

TEST(Registrations, AreGivenBackUnderThePresentNames) {
  const Registrations found = parse_registrations(saved_text()).value();
  ASSERT_EQ(found, (Registrations{{"iqn.2026-01.org.example:one", "00023d000002", UINT64_MAX, 8, false},
                                  {"iqn.2026-01.org.example:two", "", 2, 0, true}}));
  EXPECT_EQ(metadata_of(found[0], "iqn.new", 7),
            "initiator_fabric=iSCSI,initiator_node=iqn.2026-01.org.example:one,initiator_sid=00023d000002,"
            "sa_res_key=18446744073709551615,res_holder=1,res_type=8,res_all_tg_pt=0,mapped_lun=7,target_fabric=iSCSI,"
            "target_node=iqn.new,tpgt=1,target_lun=7");
  EXPECT_EQ(parse_registrations(std::string("No Registrations or Reservations\n") + '\0'), Registrations());
}

TEST(Registrations, NoPartOfAFileIsComplete) {
  const std::string text = saved_text();
  for (std::size_t size = 0; size < text.size(); ++size) EXPECT_FALSE(is_complete(text.substr(0, size))) << size;
  EXPECT_FALSE(is_complete(std::string(text.size(), '\0')));
}

TEST(Registrations, OnlyABeginningOfAFileIsTorn) {
  const std::string text = saved_text();
  for (std::size_t size = 0; size < text.size(); ++size) EXPECT_TRUE(is_torn(text.substr(0, size))) << size;
  EXPECT_FALSE(is_torn(text));
  EXPECT_FALSE(is_torn("damaged\n"));
}

TEST(Registrations, ARewrittenFileReadsTheSame) {
  const Registrations found = parse_registrations(saved_text()).value();
  EXPECT_EQ(parse_registrations(file_of(found)), found);
  EXPECT_EQ(parse_registrations(file_of({})), Registrations());
}

TEST(Registrations, OnlyAReservationOfAllRegistrantsOutlastsItsHolder) {
  for (const auto& [type, left] : {std::pair(1U, 0U), {6U, 0U}, {7U, 7U}, {8U, 8U}})
    EXPECT_EQ(only_those_of({"two"}, {{"one", "", 1, type}, {"two", "", 2}}), (Registrations{{"two", "", 2, left}}));
}

TEST(ReservationFolder, ReadsWhatRelease5Keeps) {
  const test::TempFolder folder;
  for (const char* part : {"current", "previous"}) std::filesystem::create_directory(folder / part);
  // LIO has written the first. 0.5.0 has rewritten the second, after an initiator was removed.
  folder.write("current/aptpl_a", "");
  folder.write("previous/aptpl_a", saved_text());
  folder.write("current/aptpl_b",
               std::string("PR_REG_START: 0\ninitiator_node=iqn.2026-01.org.example:two\ninitiator_sid=\nsa_res_key=2\n"
                           "res_holder=1\nres_type=08\nres_all_tg_pt=1\nPR_REG_END: 0\n") +
                   '\0');
  const ReservationFolder reservations(folder.path(), "unused");
  EXPECT_EQ(reservations.read("a").value().size(), 2U);
  EXPECT_EQ(reservations.read("b"), (Registrations{{"iqn.2026-01.org.example:two", "", 2, 8, true}}));
}

TEST(Registrations, DamageIsRefused) {
  for (const auto& [right, wrong] : {std::pair<std::string, std::string>{"sa_res_key=2", "sa_res_key=x"},
                                     {"res_holder=0", "res_holder=1\nres_type=05"},
                                     {"res_type=08", "res_type=00"},
                                     {"example:two", "example:two,sa_res_key=9"},
                                     {"example:two", "example:two\nsa_res_key=9"},
                                     {"example:two", "example/../two"},
                                     {"00023d000002", "00023d"},
                                     {"PR_REG_END: 0\n", ""}}) {
    std::string text = saved_text();
    EXPECT_FALSE(parse_registrations(text.replace(text.find(right), right.size(), wrong))) << wrong;
  }
}

TEST(ReservationFolder, UsesTheCopyOnlyInPlaceOfAnIncompleteFile) {
  const test::TempFolder folder;
  const ReservationFolder reservations(folder.path(), "unused");
  const auto write = [&folder](const std::string& part, const std::string& text) {
    std::filesystem::create_directory(folder / part);
    ASSERT_TRUE(replace_file(folder / (part + "/aptpl_a"), text, Durability::until_reboot));
  };
  EXPECT_EQ(reservations.read("a"), Registrations());
  write("current", "");
  EXPECT_EQ(reservations.read("a"), Registrations());
  write("current", "damaged");
  EXPECT_FALSE(reservations.read("a"));
  write("current", "");
  write("previous", saved_text());
  EXPECT_EQ(reservations.read("a").value().size(), 2U);
  write("previous", "");
  EXPECT_FALSE(reservations.read("a"));
  write("current", std::string("No Registrations or Reservations") + '\0');
  EXPECT_EQ(reservations.read("a"), Registrations());
}

}  // namespace
}  // namespace hapair::block

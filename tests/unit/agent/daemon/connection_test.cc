#include "agent/types/address/connection.h"

#include <arpa/inet.h>
#include <gtest/gtest.h>

namespace hapair::agent {
namespace {

TEST(ConnectionLists, HaveTheseBytesAndKeepAnEmptyList) {
  using std::string_literals::operator""s;
  const IpAddress server = ip_of(parse_address("10.0.0.1"));
  ConnectionLists lists{{server, {{server, ip_of(parse_address("10.0.0.2")), htons(2049), htons(1)}}}};
  const std::string mapped = std::string(10, '\0') + "\xff\xff\x0a\0\0"s;
  EXPECT_EQ(encode_connections(lists),
            mapped + "\1" + std::string(20, '\0') + mapped + "\1" + mapped + "\2\x08\1\0\1"s);
  lists.try_emplace(ip_of(parse_address("fd00::1")));
  EXPECT_EQ(decode_connections(encode_connections(lists)), lists);
  EXPECT_FALSE(decode_connections(encode_connections(lists).substr(1)));
}

}  // namespace
}  // namespace hapair::agent

// The headers of a record in a share group's dead-letter topic. All their values are text.
// In a copy, the original's headers follow them.
#pragma once

#include <string_view>

namespace record::dead_letter {

// These are the headers of KIP-1191.
inline constexpr std::string_view kTopic = "__dlq.errors.topic";
inline constexpr std::string_view kPartition = "__dlq.errors.partition";
inline constexpr std::string_view kOffset = "__dlq.errors.offset";
inline constexpr std::string_view kGroup = "__dlq.errors.group";
inline constexpr std::string_view kDeliveryCount = "__dlq.errors.delivery.count";
inline constexpr std::string_view kMessage = "__dlq.errors.message";

// The topic's ID tells the original from a record at the same offset of a recreated topic.
inline constexpr std::string_view kTopicId = "__dlq.moldau.topic.id";
// This is "true" if the key and the value are the original's, and "false" if they were left out.
inline constexpr std::string_view kCopied = "__dlq.moldau.copied";
// A copy has this, which is "true" if the original belongs to an aborted transaction.
inline constexpr std::string_view kAborted = "__dlq.moldau.aborted";
// If the original is a dead letter itself, this lists the dead-letter topics that it has been in.
inline constexpr std::string_view kPath = "__dlq.moldau.path";

// If the name of an original's header begins with the first prefix, the copy adds the second.
inline constexpr std::string_view kReservedPrefix = "__dlq.";
inline constexpr std::string_view kOriginalPrefix = "__dlq.moldau.original.";

}  // namespace record::dead_letter

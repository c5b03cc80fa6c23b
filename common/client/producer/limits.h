// The bounds of the producer, each with its reason. The gateway's readers share the first ones.
#pragma once

#include <chrono>
#include <cstddef>

namespace client {

// A broker that is silent for this long is given up, and the metadata is read again.
inline constexpr std::chrono::seconds kBrokerSilenceMax{5};
// A producer or a cache of metadata forgets its idle topics when it has more than this.
inline constexpr std::size_t kTopicsKeptMax = 256;
// A partition is tried again after this pause.
inline constexpr std::chrono::milliseconds kPartitionRetryPause{100};
// A waiting record takes this much memory beside its bytes, and a header the second value.
inline constexpr std::size_t kRecordOverhead = 256;
inline constexpr std::size_t kRecordHeaderOverhead = 80;
// A connection has so many Produce requests under way, of at most about this size. Later records
// collect into batches meanwhile.
inline constexpr int kProduceRequestsMax = 2;
inline constexpr std::size_t kProduceRequestSizeMax = 4 << 20;
// A producer that can do without an ID waits so long for one. A broker gets its IDs from the
// controllers, but takes records while they are down.
inline constexpr std::chrono::milliseconds kProducerIdWait{3000};
// It then asks again after a pause, which doubles because each attempt can delay the records.
inline constexpr std::chrono::seconds kProducerIdPauseMin{1};
inline constexpr std::chrono::seconds kProducerIdPauseMax{60};

// --- only for Producer::deliver()

// A partition that is failing takes no more records beyond this size, so that it cannot use up its
// caller's share. Those records fail as retriable.
inline constexpr std::size_t kFailingPartitionSizeMax = 1 << 20;
// A record waits so long for a broker to take it. That outlasts the election after a crash, and
// twice this time is still less than the 60 s after which load balancers give up.
inline constexpr std::chrono::seconds kDeliveryTimeout{20};
// A record that has waited for this long is dropped if its client has gone.
inline constexpr std::chrono::seconds kAbandonAfter{1};
// A leader answers after this time even if replicas are missing. The partition then continues on
// another connection, where it waits for the second time and delays no others.
inline constexpr std::chrono::milliseconds kReplicationWait{1000};
inline constexpr std::chrono::milliseconds kSlowReplicationWait{4000};

}  // namespace client

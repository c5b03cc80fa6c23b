// bench_floor does the least that a broker does for producers. It parses, checks batches as Moldau
// does, writes them, syncs their files for acks=all, and answers. It has no indexes, sequences,
// limits or reads. It listens on the loopback interface, with a thread for each connection, and
// aborts on anything unexpected.
//
//   bench_floor PORT DIRECTORY [CERTIFICATES PORT...]
//
// The longer form starts one of several nodes, whose ports are listed. The nodes offer TLS and take
// turns in leading partitions. A leader sends the requests on to all other nodes, and answers once
// they have verified the checksums and stored the batches. Topics must be created on every node.
#include <fcntl.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <list>
#include <map>
#include <mutex>
#include <thread>

#include "common/base/check.h"
#include "common/record/batch_view.h"
#include "common/record/validate.h"
#include "common/wire/api_key.h"
#include "common/wire/frame.h"
#include "common/wire/msg/api_versions_response.h"
#include "common/wire/msg/create_topics_request.h"
#include "common/wire/msg/create_topics_response.h"
#include "common/wire/msg/init_producer_id_response.h"
#include "common/wire/msg/metadata_request.h"
#include "common/wire/msg/metadata_response.h"
#include "common/wire/msg/produce_request.h"
#include "common/wire/msg/produce_response.h"
#include "common/wire/reader.h"
#include "common/wire/writer.h"
#include "tests/bench/floor_stream.h"

namespace {

using wire::ApiKey;

constexpr std::int32_t kFrameMax = 4 << 20;

template <class Request>
Request decoded(wire::Reader& in, std::int16_t version) {
  Request request;
  CHECK(request.decode(in, version));
  return request;
}

bool is_valid(base::MutableBytes batch) {
  return record::validate_produce(batch, {.produce_version = 9, .now = time(nullptr) * 1000})
      .has_value();
}

class Floor {
 public:
  // `ports` has one entry for each node, and `self` is the index of this one.
  Floor(std::vector<std::uint16_t> ports, std::size_t self, std::string directory, SSL_CTX* tls)
      : ports_(std::move(ports)), self_(self), directory_(std::move(directory)), tls_(tls) {}

  void serve(int socket) {
    bench::FloorStream stream(socket, tls_);
    std::list<bench::FloorStream> followers;
    base::Bytes input(kFrameMax + wire::kFrameSizeBytes);
    for (std::size_t filled = 0;;) {
      const std::size_t count = stream.receive(base::MutableBytes(input).subspan(filled));
      if (count == 0) break;
      base::BytesView rest(input.data(), filled + count);
      Round round{.is_follower = stream.is_from_leader()};
      answer_all(rest, round);
      const bool replicates = !round.is_follower && !round.unwritten.empty();
      if (replicates) replicate({input.data(), rest.data()}, followers);
      store(round);
      if (replicates) await_answers(followers, round.output.size());
      if (!round.output.empty()) stream.send(round.output);
      if (rest.data() != input.data()) std::memmove(input.data(), rest.data(), rest.size());
      filled = rest.size();
    }
  }

 private:
  struct Partition {
    int file = -1;
    base::Offset end{0};
  };
  // The requests that arrived together share one write for each file, and one send.
  struct Round {
    bool is_follower = false;
    bool syncs = false;
    std::map<int, std::vector<iovec>> unwritten;
    base::Bytes output;
  };

  void answer_all(base::BytesView& rest, Round& round) {
    const std::lock_guard lock(mutex_);
    for (auto frame = wire::parse_frame(rest, kFrameMax);
         frame.state == wire::FrameState::kComplete; frame = wire::parse_frame(rest, kFrameMax)) {
      wire::Writer out;
      answer(frame.payload, out, round);
      round.output.insert(round.output.end(), out.bytes().begin(), out.bytes().end());
      rest = rest.subspan(frame.frame_size);
    }
  }

  static void store(const Round& round) {
    for (const auto& [file, parts] : round.unwritten) {
      for (std::size_t at = 0; at < parts.size(); at += IOV_MAX) {
        CHECK(writev(file, &parts[at], std::min(IOV_MAX, static_cast<int>(parts.size() - at))) > 0);
      }
      CHECK(!round.syncs || fdatasync(file) == 0);
    }
  }

  // The followers get the client's requests, into which the offsets have been written.
  void replicate(base::BytesView requests, std::list<bench::FloorStream>& followers) const {
    while (followers.size() + 1 < ports_.size()) {
      followers.emplace_back(tls_, ports_[(self_ + followers.size() + 1) % ports_.size()]);
    }
    for (auto& follower : followers) follower.send(requests);
  }

  // A follower's responses are as long as the leader's.
  static void await_answers(std::list<bench::FloorStream>& followers, std::size_t size) {
    for (auto& follower : followers) {
      base::Bytes answers(size);
      for (std::size_t at = 0; at < size;) {
        const std::size_t count = follower.receive(base::MutableBytes(answers).subspan(at));
        CHECK(count > 0);
        at += count;
      }
    }
  }

  void answer(base::BytesView payload, wire::Writer& out, Round& round) {
    wire::Reader in(payload);
    wire::RequestHeader header;
    CHECK(wire::decode_request_header(in, header) == wire::HeaderResult::kOk);
    const std::int16_t version = header.api_version;
    const std::size_t frame = wire::begin_frame(out);
    wire::encode_response_header(out, header.api_key, version, header.correlation_id);
    const auto key = static_cast<ApiKey>(header.api_key);
    if (key == ApiKey::kProduce) {
      produce(decoded<wire::ProduceRequest>(in, version), round).encode(out, version);
    } else if (key == ApiKey::kMetadata) {
      metadata(decoded<wire::MetadataRequest>(in, version)).encode(out, version);
    } else if (key == ApiKey::kCreateTopics) {
      create(decoded<wire::CreateTopicsRequest>(in, version).topics.at(0)).encode(out, version);
    } else if (key == ApiKey::kInitProducerId) {
      wire::InitProducerIdResponse{.producer_id = 1}.encode(out, version);
    } else {
      CHECK(key == ApiKey::kApiVersions);
      // librdkafka sends today's batches, and zstd, only to a broker that names Fetch too.
      wire::ApiVersionsResponse{
          .api_keys = {{0, 0, 9}, {1, 0, 11}, {3, 0, 9}, {18, 0, 3}, {19, 2, 4}, {22, 0, 4}}}
          .encode(out, version);
    }
    CHECK(wire::end_frame(out, frame));
  }

  wire::ProduceResponse produce(const wire::ProduceRequest& request, Round& round) {
    wire::ProduceResponse response;
    round.syncs = request.acks == -1;
    for (const auto& topic : request.topic_data) {
      response.responses.push_back({.name = topic.name});
      for (const auto& data : topic.partition_data) {
        Partition& partition = topics_.at(topic.name).at(static_cast<std::size_t>(data.index));
        const base::BytesView sent = data.records.bytes;
        const base::MutableBytes batch(const_cast<std::byte*>(sent.data()), sent.size());
        CHECK(round.is_follower ? record::BatchView::parse(batch)->crc_ok() : is_valid(batch));
        response.responses.back().partition_responses.push_back(
            {.index = data.index, .base_offset = partition.end.value()});
        record::set_base_offset(batch, partition.end);
        partition.end = record::BatchView::parse(batch)->next_offset();
        round.unwritten[partition.file].push_back({batch.data(), batch.size()});
      }
    }
    return response;
  }

  wire::MetadataResponse metadata(const wire::MetadataRequest& request) {
    wire::MetadataResponse response;
    const int nodes = static_cast<int>(ports_.size());
    for (const std::uint16_t port : ports_) {
      const int id = static_cast<int>(response.brokers.size());
      response.brokers.push_back({.node_id = id, .host = "127.0.0.1", .port = port});
    }
    if (!request.topics) return response;
    for (const auto& topic : *request.topics) {
      response.topics.push_back({.name = topic.name});
      for (int i = 0; i < std::ssize(topics_[topic.name.value_or("")]); ++i) {
        const int leader = i % nodes;
        response.topics.back().partitions.push_back({.partition_index = i,
                                                     .leader_id = leader,
                                                     .replica_nodes = {leader},
                                                     .isr_nodes = {leader}});
      }
    }
    return response;
  }

  wire::CreateTopicsResponse create(const wire::CreateTopicsRequest::CreatableTopic& topic) {
    for (int i = 0; i < topic.num_partitions; ++i) {
      const std::string path = directory_ + "/" + std::to_string(++files_) + ".log";
      topics_[topic.name].push_back({open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL, 0600)});
    }
    return {.topics = {{.name = topic.name}}};
  }

  const std::vector<std::uint16_t> ports_;
  const std::size_t self_;
  const std::string directory_;
  SSL_CTX* const tls_;
  std::mutex mutex_;
  std::map<std::string, std::vector<Partition>> topics_;
  int files_ = 0;
};

}  // namespace

int main(int argc, char** argv) {
  CHECK(argc == 3 || argc > 4);
  std::signal(SIGPIPE, SIG_IGN);
  const auto port_at = [&](int index) {
    return static_cast<std::uint16_t>(std::stoi(argv[index]));
  };
  std::vector<std::uint16_t> ports;
  for (int index = 4; index < argc; ++index) ports.push_back(port_at(index));
  if (ports.empty()) ports.push_back(port_at(1));
  const auto self = static_cast<std::size_t>(std::ranges::find(ports, port_at(1)) - ports.begin());
  CHECK(self < ports.size());
  Floor floor(ports, self, argv[2], argc > 4 ? bench::make_floor_context(argv[3]) : nullptr);
  const int listener = bench::listen_on_loopback(port_at(1));
  while (true) {
    const int socket = accept(listener, nullptr, nullptr);
    CHECK(socket >= 0);
    std::thread([&floor, socket] { floor.serve(socket); }).detach();
  }
}

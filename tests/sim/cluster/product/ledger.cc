#include "tests/sim/cluster/product/ledger.h"

#include <ranges>
#include <utility>

#include "tests/sim/cluster/product/features.h"

namespace sim::product {
namespace {

// `history` has the writes of one key, and `found` is what a table has for it after reading to
// `end`. Returns the write that should have replaced that, or null.
const Write* overlooked_write(const std::vector<const Write*>& history,
                              std::optional<std::size_t> found, std::int64_t end) {
  const auto explains = [&](const Write& write) {
    return write.is_tombstone ? !found : found == write.id;
  };
  // A write without an acknowledgement may have arrived after later ones.
  for (const Write* write : history) {
    if (!write->offset && (!found || explains(*write))) return nullptr;
  }
  for (const Write* write : std::views::reverse(history)) {
    if (explains(*write)) return nullptr;
    // Compaction may have removed any earlier record in favour of one that the reader lacks.
    if (write->is_named_lost || write->offset >= end) return nullptr;
    if (write->is_owed()) return write;
  }
  return nullptr;
}

}  // namespace

std::string Write::to_string() const {
  return (is_tombstone ? "tombstone " : "record ") + std::to_string(id) + " (" + partition.first +
         "-" + std::to_string(partition.second) + ", offset " +
         (offset ? std::to_string(*offset) : "unknown") + ")";
}

Write& Ledger::add(Write write) {
  write.id = writes_.size();
  return writes_.emplace_back(std::move(write));
}

std::vector<Write*> Ledger::writes_to(const std::string& topic) {
  std::vector<Write*> found;
  for (Write& write : writes_) {
    if (write.partition.first == topic) found.push_back(&write);
  }
  return found;
}

Write& Ledger::find(const client::FetchedRecord& record) {
  Write& write = writes_.at(std::stoull(std::string(record.value.value_or(""))));
  // A redrive gives jobs new offsets, and a restore does so for the table.
  const bool keeps_offset = record.topic == kOrders || record.topic == kInvoices;
  if (record.topic != write.partition.first || record.key != write.key ||
      (keeps_offset && write.offset.value_or(record.offset) != record.offset)) {
    facts_.wrong(write.to_string() + " appears at offset " + std::to_string(record.offset) +
                 " of " + std::string(record.topic));
  }
  return write;
}

Write& Ledger::find_committed(const client::FetchedRecord& record) {
  Write& write = find(record);
  if (*write.fate == Fate::kUncommitted) {
    facts_.wrong(write.to_string() + " was never committed, but appears at offset " +
                 std::to_string(record.offset));
  }
  *write.fate = Fate::kCommitted;
  return write;
}

std::vector<Write*> Ledger::name_lost(const client::TopicPartition& partition, std::int64_t start,
                                      std::int64_t end) {
  std::vector<Write*> named = writes_to(partition.first);
  std::erase_if(named, [&](const Write* write) {
    return (partition.second >= 0 && partition != write->partition) || write->offset < start ||
           write->offset >= end;
  });
  for (Write* write : named) write->is_named_lost = true;
  return named;
}

void Ledger::name_cut(const client::TopicPartition& partition, std::int64_t end) {
  name_lost(partition, end, INT64_MAX);
  std::vector<Write*> kept = writes_to(partition.first);
  std::erase_if(kept, [&](const Write* write) {
    return write->partition != partition || !write->offset || write->offset >= end;
  });
  if (kept.empty() || !kept.back()->is_transactional) return;
  // A marker follows its records directly, unless a redrive writes in between.
  if (kept.back()->offset != end - 1 && partition.first != kJobs) return;
  for (Write* write : kept) {
    if (write->fate == kept.back()->fate) write->is_named_lost = true;
  }
}

void Ledger::on_disaster() {
  for (Write& write : writes_) {
    write.may_be_repeated = true;
    write.is_deleted = false;
  }
}

void Ledger::confirm(const Contents& contents) {
  for (const std::size_t id : contents.ids) writes_[id].is_named_lost = false;
}

std::string Ledger::wrong_record(const std::string& topic, const Contents& contents) {
  for (const Write* write : writes_to(topic)) {
    const std::size_t count = contents.ids.count(write->id);
    if (count == 0 && write->is_owed() && !write->may_be_deleted)
      return write->to_string() + " is gone, and nothing has named the loss";
    if (count > 0 && write->is_deleted) return write->to_string() + " was deleted, but appears";
    if (count > 1 && topic != kJobs) return write->to_string() + " appears twice";
  }
  return "";
}

std::string Ledger::wrong_key(const Contents& keyed) {
  std::map<std::string, std::vector<const Write*>> histories;
  for (const Write* write : writes_to(kKeyed)) {
    if (*write->fate != Fate::kUncommitted) histories[write->key].push_back(write);
  }
  for (const auto& [key, history] : histories) {
    const auto entry = keyed.table.find(key);
    const auto found = entry == keyed.table.end() ? std::nullopt : std::optional(entry->second);
    if (const Write* wanted = overlooked_write(history, found, keyed.ends.front())) {
      return "the table has " + (found ? writes_[*found].to_string() : "nothing") +
             " in place of " + wanted->to_string();
    }
  }
  return "";
}

std::string Ledger::wrong_invoice(const Contents& orders, const Contents& invoices,
                                  bool is_exactly_once) {
  std::multiset<std::size_t> invoiced;
  std::set<std::size_t> with_lost_invoice;
  for (const Write* invoice : writes_to(kInvoices)) {
    if (invoices.ids.contains(invoice->id)) invoiced.insert(std::stoull(invoice->key));
    if (invoice->is_named_lost || (!invoice->offset && invoice->may_be_repeated))
      with_lost_invoice.insert(std::stoull(invoice->key));
  }
  for (const Write* order : writes_to(kOrders)) {
    // While the order exists, the copier must replace a lost invoice.
    const bool needs_invoice = orders.ids.contains(order->id) ||
                               (order->is_owed() && !with_lost_invoice.contains(order->id));
    const std::size_t count = invoiced.count(order->id);
    if (count == 0 && needs_invoice && !order->is_named_skipped)
      return order->to_string() + " has no invoice";
    if (count > 1 && is_exactly_once && !order->may_be_repeated)
      return order->to_string() + " has two invoices";
  }
  return "";
}

std::string Ledger::undone_job(const Contents& jobs) {
  for (const std::size_t id : jobs.ids) {
    if (!writes_[id].is_done) return "no worker has done " + writes_[id].to_string();
  }
  return "";
}

}  // namespace sim::product

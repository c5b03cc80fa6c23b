// Visits a tiered topic whose first partition has two records in the bucket, after the bucket was killed.

const tiers = {
  async "a tiered topic shows both tiers and why uploads fail"(tab, { bucket }) {
    await tab.open("topics");
    await tab.sees("Tiered");
    await tab.sees("not uploading");
    await tab.follow("events");
    await tab.sees("Remote size");
    await tab.follow("Tiers");
    await tab.hasColumn("Tiers", "Status", ["Failing"]);
    await tab.hasColumn("Tiers", "Copied up to", ["2"]);
    await tab.sees(bucket);
    await tab.audit("topic_tiers");
  },
};

export const groups = { tiers };

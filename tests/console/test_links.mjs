// Visits the pages of a cluster link whose source has deleted one of its topics.

const links = {
  async "a link shows its topics, its groups and what to do about a problem"(tab, { markup }) {
    await tab.open("links");
    await tab.hasColumn("Cluster links", "State", ["Problem"]);
    await tab.follow("old");
    await tab.sees("Partition 0 of retired: deleted");
    await tab.sees("moldau link failover old --topics retired");
    await tab.hasColumn("Topics", "Name", ["invoices", "retired"]);
    await tab.hasColumn("Topics", "State", ["Mirroring", "1 problem"]);
    await tab.audit("link");
    await tab.follow("Groups");
    await tab.hasColumn("Groups", "Name", [markup]);
    await tab.follow("Skipped");
    await tab.hasColumn("Skipped", "Name", ["orders"]);
    await tab.follow("Settings");
    await tab.sees("Refused");
    await tab.follow("Commands");
    await tab.sees("moldau link promote old");
    await tab.page.setViewportSize({ width: 400, height: 800 });
    await tab.audit("link_commands");
  },
};

export const groups = { links };

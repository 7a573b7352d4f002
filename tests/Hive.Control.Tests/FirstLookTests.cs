using Hive.Objects;

namespace Hive.Control.Tests;

public sealed class FirstLookTests
{
    [Fact]
    public void Change_after_an_election_does_not_wait_for_the_look_at_all_objects()
    {
        var reader = new Reader();
        var cluster = new Cluster(ControlLimits.Default with { BacklogPerTurn = 10, ObjectsPerTurn = 10 }, reader);
        void Put(string name) => cluster.Put(new ServiceAccount { Metadata = new() { Namespace = "default", Name = name } });
        for (int i = 0; i < 100; i++) Put($"old-{i}");
        cluster.Lead();
        Put("young");
        cluster.Settle();

        Assert.InRange(reader.Seen.IndexOf("young"), 0, 10);
        Assert.InRange(reader.ShownBeforeFirstKey, 1, 21);
        Assert.Equal(101, reader.Seen.Count);
    }

    private sealed class Reader : IController
    {
        public int ShownBeforeFirstKey { get; private set; }

        public List<string> Seen { get; } = [];

        public string Name => "reader";

        public Priority Priority => Priority.User;

        public IReadOnlyList<Watch> Watches =>
        [
            new(Resources.ServiceAccounts, (in change, _, wake) =>
            {
                if (Seen.Count == 0) ShownBeforeFirstKey++;
                wake.Add(change.Key);
            }),
        ];

        public Plan Reconcile(IView view, ObjectKey key, Stamp now)
        {
            Seen.Add(key.Name);
            return Plan.Nothing;
        }
    }
}

using Hive.Control.Controllers;
using Hive.Objects;

namespace Hive.Control.Tests;

public sealed class EventExpiryTests
{
    [Fact]
    public void Namespace_with_too_many_events_loses_its_oldest_and_another_loses_none()
    {
        var cluster = Cluster.Leading(new EventExpiryController());
        void Tell(string space, string name) => cluster.Put(new Event { Metadata = new ObjectMeta { Namespace = space, Name = name } });
        Tell("kube-system", "quiet");
        Tell("default", "oldest");
        for (int number = 0; number < EventExpiryController.MostInNamespace; number++) Tell("default", $"event-{number}");

        cluster.Advance(TimeSpan.FromMinutes(2));
        cluster.Settle();

        Assert.Null(cluster.Find<Event>("default", "oldest"));
        Assert.Equal(EventExpiryController.MostInNamespace, cluster.All<Event>("default").Count);
        Assert.Single(cluster.All<Event>("kube-system"));
    }
}

using Hive.Objects;
using static Hive.Control.Tests.NameReleaseTests.Promise;
using static Hive.Control.Tests.NameReleaseTests.Way;

namespace Hive.Control.Tests;

/// <summary>
/// Each way in which the controllers free the name of a pod on a silent node, against what its drone was
/// promised. <c>NodeMachineTests</c> has the rows in which another machine takes the node's name: disputes and
/// <c>hive node keep</c>. A forced deletion, also that by <c>hive backup restore node</c>, frees a name at once on the
/// word of its user, and involves no controller.
/// </summary>
public sealed class NameReleaseTests
{
    private const int Kill = FenceRule.KillBudgetSeconds, Absence = NodeAbsence.Seconds + Kill, AtOnce = 0, Never = -1;

    /// <summary>Longer than the default toleration.</summary>
    private const int WatchedSeconds = 330;

    /// <summary>A name is free at most this long after its promise ends. That includes a grace period.</summary>
    private const int LongestDelay = 35;

    private readonly Cluster _cluster = Cluster.Leading();
    private readonly Drones _drones;

    public NameReleaseTests()
    {
        _drones = new Drones(_cluster);
        _drones.Join(Samples.Node("n1"), Samples.Node("n2"));
    }

    public enum Way
    {
        TaintEviction,
        DeletionOfPod,
        DeletionOfPodUnderNewLeader,
        JumpOfClock,
        OtherTaint,
        OutOfServiceTaint,
        DeletionOfNode,
        ReplacementOfNode,
        Removal,
        DeletionOfNodeThatJoinedAgain,
        ChoiceOfOtherMachine,
        Restore,
    }

    /// <summary>How long the drone may run the pod after the end of its session.</summary>
    public enum Promise
    {
        /// <summary>For ever.</summary>
        Unfenced,

        /// <summary>For its kill budget.</summary>
        Fenced,

        /// <summary>For its announced absence and its kill budget.</summary>
        FencedAndAbsent,
    }

    /// <summary>With the taint out-of-service and with a removal, the owner says that the machine is off.</summary>
    public static TheoryData<Way, Promise, int> Table => new()
    {
        { TaintEviction, Unfenced, Never }, { TaintEviction, Fenced, Kill }, { TaintEviction, FencedAndAbsent, Absence },
        { DeletionOfPod, Unfenced, Never }, { DeletionOfPod, Fenced, Kill }, { DeletionOfPod, FencedAndAbsent, Absence },
        { DeletionOfPodUnderNewLeader, Unfenced, Never }, { DeletionOfPodUnderNewLeader, Fenced, Kill },
        { DeletionOfPodUnderNewLeader, FencedAndAbsent, Absence },
        { JumpOfClock, Unfenced, Never }, { JumpOfClock, Fenced, Kill }, { JumpOfClock, FencedAndAbsent, Absence },
        { OtherTaint, Unfenced, Never }, { OtherTaint, Fenced, Kill }, { OtherTaint, FencedAndAbsent, Absence },
        { OutOfServiceTaint, Unfenced, AtOnce }, { OutOfServiceTaint, Fenced, Kill }, { OutOfServiceTaint, FencedAndAbsent, Kill },
        // Without the Node, the queens do not know whether an absence was announced.
        { DeletionOfNode, Unfenced, Never }, { DeletionOfNode, Fenced, Absence }, { DeletionOfNode, FencedAndAbsent, Absence },
        { ReplacementOfNode, Unfenced, Never }, { ReplacementOfNode, Fenced, Absence }, { ReplacementOfNode, FencedAndAbsent, Absence },
        { Removal, Unfenced, AtOnce }, { Removal, Fenced, Kill }, { Removal, FencedAndAbsent, Kill },
        { DeletionOfNodeThatJoinedAgain, Unfenced, Never }, { DeletionOfNodeThatJoinedAgain, Fenced, Absence },
        { DeletionOfNodeThatJoinedAgain, FencedAndAbsent, Absence },
        { ChoiceOfOtherMachine, Unfenced, Never }, { ChoiceOfOtherMachine, Fenced, Kill },
        { ChoiceOfOtherMachine, FencedAndAbsent, Absence },
        // The backup has the announcement. Of a later one the restored queens know nothing.
        { Restore, Unfenced, Never }, { Restore, Fenced, Kill }, { Restore, FencedAndAbsent, Absence },
    };

    [Fact]
    public void Table_has_each_way_with_each_promise()
    {
        var expected = from way in Enum.GetValues<Way>() from promise in Enum.GetValues<Promise>() select (way, promise);

        Assert.Equal(expected, Table.Select(row => ((Way)row[0], (Promise)row[1])));
    }

    [Theory]
    [MemberData(nameof(Table))]
    public void Name_is_free_only_after_the_drones_promise_has_ended(Way way, Promise promise, int earliest)
    {
        Pod pod = RunDatabase(promise);
        string node = pod.Spec.NodeName;
        if (way == DeletionOfNodeThatJoinedAgain) RemoveAndJoinAgain(node);
        if (promise == FencedAndAbsent) Annotate(node, NodeAbsence.Annotation, "2001-01-01T00:00:00Z");
        _drones.Lose(node);
        _cluster.Settle();

        Act(way, pod);

        int seconds = SecondsUntilFree(pod);
        if (earliest == Never) Assert.Equal(Never, seconds);
        else Assert.InRange(seconds, earliest, earliest + LongestDelay);
    }

    private void Act(Way way, Pod pod)
    {
        string node = pod.Spec.NodeName;
        switch (way)
        {
            case DeletionOfPod or DeletionOfPodUnderNewLeader:
                var options = new DeleteOptions { GracePeriodSeconds = 1 };
                _cluster.Change<Pod>("default", pod.Name, old => (Pod)Deletion.Request(old, options, _cluster.Now.Wall.ToTime()));
                if (way == DeletionOfPodUnderNewLeader) _cluster.Lead();
                break;
            case JumpOfClock: _cluster.MoveWallClock(TimeSpan.FromHours(1)); break;
            case OtherTaint: _cluster.Taint(node, "maintenance"); break;
            case OutOfServiceTaint: _cluster.Taint(node, FenceRule.OutOfServiceTaint); break;
            case DeletionOfNode or DeletionOfNodeThatJoinedAgain: _cluster.Remove<Node>("", node); break;
            case ReplacementOfNode:
                _cluster.Remove<Node>("", node);
                _cluster.Put(new Node { Metadata = new ObjectMeta { Name = node } });
                break;
            case Removal: Remove(node); break;
            case ChoiceOfOtherMachine: Annotate(node, NodeDispute.ChoiceAnnotation, "10.0.0.9"); break;
            case Restore:
                _cluster.Change<Node>("", node, old => old with { Status = old.Status with { Addresses = [], Conditions = [] } });
                _cluster.Lead();
                break;
        }
    }

    private Pod RunDatabase(Promise promise)
    {
        var set = Samples.StatefulSet("db", 1);
        _cluster.Put(set with { Spec = set.Spec with { Template = set.Spec.Template.Unique(promise == Unfenced ? null : "true") } });
        _cluster.Run(25, _drones.Work);
        Pod pod = _cluster.Get<Pod>("default", "db-0");
        Assert.Equal(promise != Unfenced, Fencing.IsFenced(pod));
        return pod;
    }

    private void Remove(string node)
    {
        _cluster.PutRaw(HiveKeys.RemovedNode(node), "1");
        _cluster.Remove<Node>("", node);
    }

    /// <summary>The machine is back before its pod is collected.</summary>
    private void RemoveAndJoinAgain(string node)
    {
        Remove(node);
        Node joined = Samples.Node(node);
        NodeAddress address = new() { Type = NodeAddressType.InternalIP, Address = "10.0.0.1" };
        _drones.Join(joined with { Status = joined.Status with { Addresses = [address] } });
        _cluster.Run(5, _drones.Work);
    }

    private void Annotate(string node, string key, string value) => _cluster.Change<Node>("", node, old => old with
    {
        Metadata = old.Metadata with { Annotations = old.Metadata.Annotations.With(key, value) },
    });

    private int SecondsUntilFree(Pod pod)
    {
        LogTime began = _cluster.Now.Log;
        for (int second = 0; second < WatchedSeconds; second++)
        {
            _cluster.Settle();
            if (_cluster.View.FindUid(pod.Metadata.Uid) is null) return (int)(_cluster.Now.Log - began).TotalSeconds;
            _cluster.Advance(TimeSpan.FromSeconds(1));
        }
        return Never;
    }
}

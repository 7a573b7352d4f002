using Hive.Store;
using Xunit;
using static Hive.Timeline.Tests.Recording;

namespace Hive.Timeline.Tests;

/// <summary>Which entries the writes to a store yield.</summary>
public sealed class DerivationTests
{
    private const string Web = "deployments/shop/web", Pod = "pods/shop/web-1";
    private const string Owned =
        "'ownerReferences':[{'apiVersion':'apps/v1','kind':'ReplicaSet','name':'web','uid':'1','controller':true}]";
    private const string Ending = "'deletionTimestamp':'2026-01-01T00:00:00Z'";

    private readonly Recording _store = new();

    private string[] Told => [.. _store.Entries.Reverse().Select(entry => $"{entry.Type} {entry.User}".Trim())];

    private static string Deployment(int replicas, int ready = 0, string metadata = "'name':'web'") =>
        $"{{'metadata':{{{metadata}}},'spec':{{'replicas':{replicas}}},'status':{{'readyReplicas':{ready}}}}}";

    private static string Container(string states, string metadata = Owned) =>
        $"{{'metadata':{{{metadata}}},'status':{{'containerStatuses':[{{'name':'app',{states}}}]}}}}";

    private static string End(int code, string id, string more = "") =>
        $"{{'terminated':{{'exitCode':{code},'containerID':'{id}'{more}}}}}";

    [Fact]
    public void A_change_names_its_author_its_fields_and_its_undo()
    {
        _store.Write(Web, Deployment(1), Ada);
        long revision = _store.Write(Web, Deployment(3), Author.Of("bo", "helm"));
        TimelineEntry entry = _store.Entries[0];
        Assert.Equal(("bo", "helm", ".spec.replicas: 1 -> 3"), (entry.User, entry.Program, $"{Assert.Single(entry.Changes)}"));
        Assert.Equal($"hive rollback -n shop deployment/web --to {revision - 1}", entry.Undo!.Command);
    }

    [Fact]
    public void Status_updates_leases_events_and_derived_objects_leave_no_record()
    {
        _store.Write(Web, Deployment(1), Ada);
        _store.Write(Web, Deployment(1, ready: 1), Author.Hive);
        _store.Write(Web, Deployment(1, ready: 2), Ada);
        _store.Write(Web, Deployment(1, ready: 3), null);
        _store.Write("leases/shop/lock", "{}", Ada);
        _store.Write("events/shop/one", "{}", Ada);
        _store.Write(Pod, Container("'ready':false"), Author.Hive);
        _store.Write(Pod, Container("'ready':true"), null);
        _store.Write(Pod, null, null);
        Assert.Equal(1, _store.Index.Count);
    }

    [Fact]
    public void A_change_by_a_controller_or_a_drone_is_kept_but_is_no_entry()
    {
        _store.Write(Web, Deployment(1), Ada);
        _store.Write(Web, Deployment(5), Author.Hive);
        _store.Write(Web, Deployment(6), Author.Of("system:node:one", "hive"));
        Assert.Equal(["Created ada"], Told);
        Assert.Equal(3, _store.Index.Count);
    }

    [Fact]
    public void A_deletion_that_takes_time_is_one_entry_of_the_user_who_asked_for_it()
    {
        _store.Write(Web, Deployment(1), Ada);
        _store.Write(Web, Deployment(1, metadata: $"'name':'web',{Ending}"), Author.Of("bo", "kubectl"));
        _store.Write(Web, null, Author.Hive);
        Assert.Equal(["Created ada", "Deleted bo"], Told);
    }

    [Fact]
    public void An_object_that_goes_with_its_namespace_is_deleted_by_Hive()
    {
        _store.Write(Web, Deployment(1), null);
        _store.Write(Web, null, Author.Hive);
        Assert.Equal(["Created", "Deleted system:hive"], Told);
    }

    [Fact]
    public void A_removed_finalizer_is_a_change()
    {
        _store.Write(Web, Deployment(1, metadata: "'finalizers':['a/b']"), Ada);
        _store.Write(Web, Deployment(1, metadata: ""), Ada);
        Assert.Equal(".metadata.finalizers", Assert.Single(_store.Entries[0].Changes).Path);
    }

    [Fact]
    public void Each_failed_run_is_one_crash()
    {
        const string Killed = ",'reason':'OOMKilled','message':'one\\ntwo\\n'";
        _store.Write(Pod, Container("'state':{'running':{}}"), Author.Hive);
        _store.Write(Pod, Container($"'state':{End(137, "a", Killed)}"), null);
        _store.Write(Pod, Container($"'state':{{'running':{{}}}},'lastState':{End(137, "a", Killed)}"), null);
        _store.Write(Pod, Container($"'state':{End(0, "c")},'lastState':{End(2, "b")}"), null);
        _store.Write(Pod, Container($"'state':{End(143, "d")}", $"{Owned},{Ending}"), null);
        Assert.Equal(["container app ended with exit code 2", "container app ended with exit code 137 (OOMKilled)"],
            _store.Entries.Select(entry => entry.Summary));
        Assert.Equal(["one", "two"], _store.Entries[1].Lines);
    }

    [Fact]
    public void Container_that_its_drone_has_stopped_is_no_crash()
    {
        _store.Write(Pod, Container("'state':{'running':{}}"), Author.Hive);
        _store.Write(Pod, Container($"'state':{End(143, "a", ",'reason':'DroneStopped'")}"), null);
        Assert.Empty(_store.Entries);
    }

    [Fact]
    public void A_node_is_lost_when_it_falls_silent_and_back_when_it_reports()
    {
        foreach (string ready in (string[])["False", "True", "Unknown", "Unknown", "False", "True"])
        {
            _store.Write("minions/one", $"{{'status':{{'conditions':[{{'type':'Ready','status':'{ready}'}}]}}}}", Author.Hive);
        }
        Assert.Equal(["NodeLost", "NodeBack"], Told);
    }

    [Theory]
    [InlineData("not JSON")]
    [InlineData("{'metadata':7}")]
    [InlineData("{'metadata':{'ownerReferences':[1]},'kind':[]}")]
    [InlineData("{'metadata':{'annotations':5,'labels':[]},'kind':'Widget','spec':3}")]
    [InlineData("{'metadata':{")]
    public void A_value_that_is_no_object_is_still_a_change(string value)
    {
        foreach (string key in (string[])[Web, "example.com/widgets/shop/one"])
        {
            _store.Write(key, "{'kind':'Widget','metadata':{},'spec':{'replicas':2}}", Ada);
            _store.Write(key, value, null);
            Assert.Equal(EntryType.Changed, _store.Entries[0].Type);
        }
    }

    [Theory]
    [InlineData(2, "queen-2 became the leader in term 7")]
    [InlineData(300, "the queens had no majority for 5 min", "queen-2 became the leader in term 7")]
    public void A_pause_of_the_log_before_an_election_is_a_time_without_a_majority(int seconds, params string[] expected) => Assert.Equal(
        expected, Elections.Of(new AppliedTerm(new Term(7), 9, Start, Start.AddSeconds(seconds)), "queen-2").Select(one => one.Summary));
}

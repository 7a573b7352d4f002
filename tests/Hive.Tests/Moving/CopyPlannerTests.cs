using Hive.Terminal;
using Hive.Transfer.Copying;
using Hive.Transfer.Moving;
using Xunit;
using static Hive.Tests.Moving.Saved;

namespace Hive.Tests.Moving;

/// <summary>Plans, as their previews show them.</summary>
public sealed class CopyPlannerTests
{
    private const string Space = "v1 Namespace a", Binding =
        "rbac.authorization.k8s.io/v1 RoleBinding a/b | | roleRef: {kind: Role, name: r}";

    private static readonly CopyChoices Rollback = new() { IsUndo = true, Overwrites = true, WholeNamespaces = ["a"] };

    [Fact]
    public void Pruned_owner_frees_what_stays_and_names_what_goes() => Assert.Equal("""
        ! persistentvolumeclaim/data: was created later and may hold data; --prune-claims deletes it with its volume
        - database.db.test/db
            secret/old stays, without its owner database.db.test/db
            persistentvolumeclaim/data stays, without its owner statefulset.apps/set
            secret/made is deleted with it
            statefulset.apps/set is deleted with it
        """, Preview("v1 Secret a/old", $"""
        db.test/v1 Database a/db
        v1 Secret a/old | {OwnedBy("db.test/v1", "Database", "db")}
        v1 Secret a/made | {OwnedBy("db.test/v1", "Database", "db")}
        apps/v1 StatefulSet a/set | {OwnedBy("db.test/v1", "Database", "db")}
        v1 PersistentVolumeClaim a/data | {OwnedBy("apps/v1", "StatefulSet", "set")}
        """, Rollback with { Pruning = Pruning.Objects }));

    [Theory]
    [InlineData("replicas: 1", "Delete", false, true)]
    [InlineData("replicas: 2, ordinals: {start: 2}", "Delete", false, true)]
    [InlineData("replicas: 1", "Delete", true, false)]
    [InlineData("replicas: 1", "Retain", false, false)]
    [InlineData("replicas: 3", "Delete", false, false)]
    public void StatefulSet_drops_a_claim_only_with_consent(string size, string policy, bool prunesClaims, bool isRefused)
    {
        CopyPlan plan = Plan(Set(size, policy), $"{Set("replicas: 2", "Retain")}\nv1 PersistentVolumeClaim a/data-db-1",
            Rollback with { Pruning = prunesClaims ? Pruning.Claims : Pruning.None });

        Assert.Equal(isRefused ? CopyAction.Refuse : CopyAction.Replace, plan.Steps.Single(step => step.Object.IsWorkload).Action);
    }

    [Fact]
    public void User_who_may_not_list_claims_cannot_shrink_a_set_that_deletes_them()
    {
        var blind = new PresentCluster(Read(Set("replicas: 2", "Delete"))) { KnowsClaims = false };

        Assert.Empty(CopyPlanner.Plan(Read(Set("replicas: 1", "Delete")), blind, Rollback).Changes);
        Assert.Single(CopyPlanner.Plan(Read(Set("replicas: 3", "Delete")), blind, Rollback).Changes);
    }

    [Theory]
    [InlineData("annotations: {hive.io/awaiting-data: backup}", "")]
    [InlineData("", "annotations: {hive.io/awaiting-data: backup}")]
    public void Rollback_leaves_the_marks_of_data_as_they_are(string then, string now) =>
        Assert.Empty(Plan($"v1 PersistentVolumeClaim a/c | {then}", $"v1 PersistentVolumeClaim a/c | {now}", Rollback).Changes);

    [Fact]
    public void Only_rights_that_come_back_need_consent()
    {
        const string One = Binding + ", subjects: [{kind: User, name: stays}]";
        const string Two = Binding + ", subjects: [{kind: User, name: stays}, {kind: User, name: left}]";

        Assert.Equal("gives the Role r to User left", Assert.Single(Plan(Two, One, Rollback).Grants).Grant);
        Assert.Empty(Plan(Two, One, Rollback).WithoutGrants("no").Changes);
        Assert.Single(Plan(One, Two, Rollback).WithoutGrants("no").Changes);
    }

    [Fact]
    public void Join_token_comes_back_only_by_name()
    {
        const string Token = "v1 Secret a/t | | type: bootstrap.kubernetes.io/token";

        Assert.Equal("! secret/t: is a token that lets machines join, and is left out", Preview(Token, Space, Rollback));
        Assert.Equal("+ secret/t\n    lets machines join the cluster",
            Preview(Token, Space, Rollback with { Named = [("Secret", "a", "t")] }));
    }

    [Fact]
    public void Workloads_wait_for_a_claim_that_is_still_being_deleted() => Assert.Equal([CopyAction.Refuse, CopyAction.Wait],
        Plan($"v1 PersistentVolumeClaim a/c\n{Set("replicas: 1", "Retain")}",
            "v1 PersistentVolumeClaim a/c | deletionTimestamp: '2024-01-01T00:00:00Z'", new())
            .Steps.Select(step => step.Action));

    [Fact]
    public void Rollback_does_not_repeat_the_run_of_a_CronJob() => Assert.Empty(Plan(
        $"batch/v1 CronJob a/cron\nbatch/v1 Job a/run | {OwnedBy("batch/v1", "CronJob", "cron")}", "batch/v1 CronJob a/cron", Rollback)
            .Changes);

    [Fact]
    public void Claim_does_not_get_an_owner_that_expires() => Assert.Empty(Plan($$"""
        v1 PersistentVolumeClaim a/out | {{OwnedBy("batch/v1", "Job", "j")}}
        batch/v1 Job a/j | | spec: {ttlSecondsAfterFinished: 20}, {{Finished}}
        """, Space, new()).Changes.First().Object.Owners);

    [Theory]
    [InlineData("v1 Pod")]
    [InlineData("batch/v1 Job")]
    [InlineData("v1 PersistentVolume")]
    public void Object_that_was_created_again_is_compared_by_its_content(string kind)
    {
        SavedObject again = Read($"{kind} a/x | labels: {{v: new}}")[0];
        again.Metadata["uid"] = "another";

        Assert.Equal(CopyAction.Replace, CopyPlanner.Meet(Read($"{kind} a/x | labels: {{v: old}}")[0], again.Clone(), Rollback).Action);
        Assert.Equal(CopyAction.Keep, CopyPlanner.Meet(Read($"{kind} a/x | labels: {{v: new}}")[0], again.Clone(), Rollback).Action);
    }

    [Fact]
    public void Object_that_a_controller_has_changed_is_named() => Assert.Equal("! secret/s: differs, and is left to its controller db",
        Preview("v1 Secret a/s", $"v1 Secret a/s | {OwnedBy("db.test/v1", "Database", "db")} | data: {{k: b2xk}}", Rollback));

    [Theory]
    [InlineData(1, "Secret")]
    [InlineData(9, "ResourceQuota")]
    public void Looser_quota_comes_first_and_a_stricter_one_last(int saved, string first)
    {
        static string Quota(int secrets) => $"v1 ResourceQuota a/q | | spec: {{hard: {{secrets: {secrets}}}}}";

        Assert.Equal(first, Plan($"v1 Secret a/s\n{Quota(saved)}", Quota(5), Rollback).Steps[0].Object.Kind);
    }

    [Fact]
    public void Job_that_gets_a_time_to_live_frees_its_claim()
    {
        CopyPlan plan = Plan("batch/v1 Job a/j | | spec: {ttlSecondsAfterFinished: 2}",
            $"batch/v1 Job a/j | | spec: {{}}\nv1 PersistentVolumeClaim a/out | {OwnedBy("batch/v1", "Job", "j")}", Rollback);

        Assert.Equal("out", Assert.Single(Assert.Single(plan.Changes).Frees).Dependent.Name);
    }

    [Fact]
    public void Import_takes_and_protects_a_claim_and_volume_whose_deletion_waits_for_a_pod()
    {
        const string Ending = "deletionTimestamp: '2024-01-01T00:00:00Z'";
        ImportPlan plan = ImportRules.Plan(new(Read($$$"""
            v1 Pod a/p | | spec: {containers: [{name: c, image: i}], volumes: [{name: d, persistentVolumeClaim: {claimName: c}}]}
            v1 PersistentVolumeClaim a/c | {{{Ending}}} | spec: {volumeName: v}
            v1 PersistentVolume v | {{{Ending}}} | spec: {persistentVolumeReclaimPolicy: Delete, hostPath: {path: /d}},
              status: {phase: Bound}
            """), []), new(), new());

        Assert.Equal((3, 1, 1), (plan.Objects.Count, plan.Awaited.Count, plan.Safeguards.Count));
    }

    private static string Set(string size, string policy) => $"apps/v1 StatefulSet a/db | | spec: {{{size}, "
        + $"persistentVolumeClaimRetentionPolicy: {{whenScaled: {policy}}}, volumeClaimTemplates: [{{metadata: {{name: data}}}}]}}";

    private static CopyPlan Plan(string saved, string present, CopyChoices choices) =>
        CopyPlanner.Plan(Read(saved), new(Read(present)), choices);

    private static string Preview(string saved, string present, CopyChoices choices)
    {
        using var text = new StringWriter();
        PlanPreview.Write(text, Plan(saved, present, choices));
        return $"{text}".TrimEnd();
    }
}

using System.Text.Json.Nodes;
using Hive.Transfer.Copying;
using Xunit;
using static Hive.Tests.Moving.Saved;

namespace Hive.Tests.Moving;

/// <summary>The order of a copy, and what its requests contain.</summary>
public sealed class CopyFormsTests
{
    private const string Webhook = """
        admissionregistration.k8s.io/v1 MutatingWebhookConfiguration hooks | | webhooks: [
          {name: pods, failurePolicy: Fail, clientConfig: {service: {namespace: mesh, name: a}},
          rules: [{apiGroups: [''], resources: [pods]}]},
          {name: lax, failurePolicy: Ignore, clientConfig: {service: {namespace: mesh, name: b}}},
          {name: outside, failurePolicy: Fail, clientConfig: {url: 'https://hooks.test'}}]
        """;

    [Fact]
    public void Objects_come_after_what_they_need_and_before_what_would_make_them_again()
    {
        SavedObject[] ordered = Read($"""
            v1 Namespace shop
            v1 Secret shop/password | {OwnedBy("a.test/v1", "Database", "db")}
            v1 PersistentVolumeClaim shop/data
            a.test/v1 Database shop/db
            {Webhook}
            apps/v1 ControllerRevision shop/db-1 | {OwnedBy("apps/v1", "StatefulSet", "db")}
            apps/v1 StatefulSet shop/db | {OwnedBy("a.test/v1", "Database", "db")}
            apps/v1 Deployment shop/operator
            v1 ResourceQuota shop/quota
            """);

        CopyStage[] ofSteps = [CopyStage.Obstacles, CopyStage.GuardedRevisions, CopyStage.GuardedWorkloads, CopyStage.Deletions];
        Assert.Equal(Enum.GetValues<CopyStage>().Except(ofSteps), ordered.Select(CopyOrder.StageOf));
    }

    [Fact]
    public void Mutating_policy_comes_before_the_workloads_only_if_it_changes_pods()
    {
        SavedObject[] saved = Read("""
            admissionregistration.k8s.io/v1 MutatingAdmissionPolicyBinding a
            admissionregistration.k8s.io/v1 MutatingAdmissionPolicy a | | spec: {matchConstraints: {
              resourceRules: [{apiGroups: [''], resources: [pods]}]}}
            admissionregistration.k8s.io/v1 MutatingAdmissionPolicy b | | spec: {matchConstraints: {
              resourceRules: [{apiGroups: [apps], resources: [deployments]}]}}
            """);

        Assert.Equal([CopyStage.PodRules, CopyStage.PodRules, CopyStage.Guards], saved.Select(CopyOrder.StageOf));
    }

    [Fact]
    public void Webhook_of_a_service_ignores_failures_until_its_release()
    {
        SavedObject saved = Read(Webhook)[0];

        Assert.Equal(["Ignore", "Ignore", "Fail"], CopyForms.Held(saved).Json.Items("webhooks").Select(hook => $"{hook["failurePolicy"]}"));
        Assert.Equal("""{"webhooks":[{"name":"pods","failurePolicy":"Fail"}]}""", CopyForms.Release(saved)!.ToJsonString());
        Assert.Equal([new NeededService("mesh", "a")], CopyOrder.Needs(saved));
        Assert.Equal([new NeededService("mesh", "a")], CopyOrder.PodMutators(saved));
    }

    [Fact]
    public void Status_of_a_custom_resource_counts_the_generations_of_the_copy()
    {
        SavedObject saved =
            Read("a.test/v1 Database shop/db | generation: 7 | status: {observedGeneration: 7, conditions: [{observedGeneration: 6}]}")[0];

        Assert.Equal("""{"observedGeneration":1,"conditions":[{"observedGeneration":0}]}""", CopyForms.Status(saved, 1)!.ToJsonString());
    }

    [Theory]
    [InlineData("Bound", null)]
    [InlineData("Released", "u")]
    public void Volume_is_reserved_for_the_new_claim_unless_it_was_released(string phase, string? uid) => Assert.Equal(uid,
        (string?)CopyForms.Portable(
            Read($"v1 PersistentVolume v | | spec: {{claimRef: {{name: c, uid: u}}}}, status: {{phase: {phase}}}")[0])
            .Spec["claimRef"]!["uid"]);

    [Fact]
    public void Manager_of_a_reference_gets_the_one_with_the_new_uid()
    {
        SavedObject saved = Read($$"""
            v1 Secret shop/s | {{OwnedBy("a.test/v1", "Database", "db")}},
              managedFields: [{manager: operator, fieldsV1: {'f:metadata': {'f:ownerReferences': {'k:{"uid":"db"}': {} } } } }]
            """)[0], present = saved.Clone();
        present.Controller!["uid"] = "new";

        JsonNode entry = CopyForms.FieldOwners(saved, present)["metadata"]!["managedFields"]![0]!;

        Assert.Equal("""k:{"uid":"new"}""", Assert.Single(entry["fieldsV1"]!["f:metadata"]!["f:ownerReferences"]!.AsObject()).Key);
    }

    [Fact]
    public void Finalizer_of_a_cloud_load_balancer_is_dropped() => Assert.Equal("""["a.test/keep"]""",
        CopyForms.Portable(Read("v1 Service shop/s | finalizers: [service.kubernetes.io/load-balancer-cleanup, a.test/keep]")[0])
            .Metadata["finalizers"]!.ToJsonString());

    [Theory]
    [InlineData("spec.clusterIPs", """{"ports":[{"nodePort":30001},{"nodePort":30002}]}""")]
    [InlineData("spec.ports[1].nodePort", """{"clusterIP":"10.0.0.1","ports":[{"nodePort":30001},{}]}""")]
    public void Service_gives_up_only_what_was_refused_and_only_once(string field, string left)
    {
        SavedObject service = Read("v1 Service shop/s | | spec: {clusterIP: 10.0.0.1, ports: [{nodePort: 30001}, {nodePort: 30002}]}")[0];
        JsonObject refusal = JsonNode.Parse($$$"""{"details":{"causes":[{"field":"{{{field}}}"}]}}""")!.AsObject();

        Assert.NotNull(CopyForms.GiveUpAllocation(service, refusal));
        Assert.Null(CopyForms.GiveUpAllocation(service, refusal));
        Assert.Equal(left, service.Spec.ToJsonString());
    }
}

using Hive.Transfer.Copying;
using Xunit;
using static Hive.Tests.Moving.Saved;

namespace Hive.Tests.Moving;

public sealed class RepeatedMutationTests(LoneQueen queen) : IClassFixture<LoneQueen>
{
    private const string Policy = """
        v1 Namespace once
        v1 ServiceAccount once/default
        admissionregistration.k8s.io/v1 MutatingAdmissionPolicy add | | spec: {reinvocationPolicy: Never,
          matchConstraints: {resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]},
          mutations: [{patchType: JSONPatch, jsonPatch: {
          expression: "[JSONPatch{op: 'add', path: '/spec/containers/-', value: Object.spec.containers{name: 's', image: 'i'}}]"}}]}
        admissionregistration.k8s.io/v1 MutatingAdmissionPolicyBinding add | | spec: {policyName: add}
        """;

    [Fact]
    public async Task Copy_says_that_a_policy_has_changed_or_broken_a_pod()
    {
        await CopierTests.CopyAsync(queen.Client, Read(Policy));

        CopyResult changed = await CopyPodAsync(container: "c"), broken = await CopyPodAsync(container: "s");

        Assert.Equal((CopyOutcome.Copied, CopyOutcome.Failed), (changed.Outcome, broken.Outcome));
        Assert.Contains("policy or webhook, in container s;", changed.Note, StringComparison.Ordinal);
        Assert.Contains("a second time", broken.Note, StringComparison.Ordinal);
    }

    private async Task<CopyResult> CopyPodAsync(string container)
    {
        SavedObject[] pod = Read($$"""v1 Pod once/{{container}} | | spec: {containers: [{name: {{container}}, image: i}]}""");
        return Assert.Single(await CopierTests.CopyAsync(queen.Client, pod));
    }
}

using System.Text;
using System.Text.Json.Nodes;
using Xunit;

namespace Hive.Objects.Tests;

/// <summary>Patches that RFC 6902 refuses. The results are those of evanphx/json-patch v4, which Kubernetes uses.</summary>
public sealed class LenientJsonPatchTests
{
    [Theory]
    [InlineData("{'op':'test','path':'/m/f','value':null},{'op':'add','path':'/m/f','value':['x']}", "{'m':{'f':['x']},'l':[1,2]}")]
    [InlineData("{'op':'test','path':'/m/f'}", "{'m':{},'l':[1,2]}")]
    [InlineData("{'op':'add','path':'/m/f'}", "{'m':{'f':null},'l':[1,2]}")]
    [InlineData("{'op':'replace','path':'/l'}", "{'m':{},'l':null}")]
    [InlineData("{'op':'copy','from':'/m/f','path':'/l'}", "{'m':{},'l':null}")]
    [InlineData("{'op':'add','path':'/l/-1','value':3}", "{'m':{},'l':[1,2,3]}")]
    [InlineData("{'op':'add','path':'/l/-3','value':3}", "{'m':{},'l':[3,1,2]}")]
    [InlineData("{'op':'replace','path':'/l/-1','value':3}", "{'m':{},'l':[1,3]}")]
    [InlineData("{'op':'remove','path':'/l/-2'}", "{'m':{},'l':[2]}")]
    [InlineData("{'op':'test','path':'/l/-1','value':2},{'op':'remove','path':'/l/01'}", "{'m':{},'l':[1]}")]
    public void Patch_that_Kubernetes_accepts_is_applied(string operations, string expected) =>
        Assert.Equal(expected.Replace('\'', '"'), Apply(operations).Value?.ToJsonString());

    [Theory]
    [InlineData("{'op':'test','path':'/m/f','value':[]}")]
    [InlineData("{'op':'test','path':'/m/f/g','value':null}")]
    [InlineData("{'op':'test','path':'/l/2','value':null}")]
    [InlineData("{'op':'test','path':'/l'}")]
    [InlineData("{'op':'move','from':'/m/f','path':'/l'}")]
    [InlineData("{'op':'copy','from':'/m/f/g','path':'/l'}")]
    [InlineData("{'op':'add','path':'/l/-4','value':3}")]
    [InlineData("{'op':'remove','path':'/l/-3'}")]
    [InlineData("{'op':'remove','path':'/l/-'}")]
    public void Patch_that_Kubernetes_refuses_does_not_apply(string operations) =>
        Assert.Equal(PatchFailure.DoesNotApply, Apply(operations).Failure);

    private static PatchOutcome Apply(string operations) => JsonPatch.Apply(
        JsonNode.Parse("""{"m":{},"l":[1,2]}""")!.AsObject(), Encoding.UTF8.GetBytes($"[{operations.Replace('\'', '"')}]"));
}

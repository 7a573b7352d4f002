using System.Text;
using System.Text.Json.Nodes;
using Xunit;

namespace Hive.Objects.Tests;

/// <summary>The root of a custom resource's schema also describes apiVersion, kind and metadata.</summary>
public sealed class CustomRootTests
{
    private const string ShortName = """
        {"properties":{"metadata":{"type":"object","properties":{"name":{"type":"string","pattern":"^.$"}}}}}
        """;

    private const string KindDefault = """{"properties":{"kind":{"type":"string","default":"Other"}}}""";

    private static readonly CustomObject Thing = new()
    {
        ApiVersion = "example.com/v1",
        Kind = "Thing",
        Metadata = new ObjectMeta { Name = "thing", ResourceVersion = "1" },
        Content = new JsonObject { ["spec"] = new JsonObject() },
    };

    [Theory]
    [InlineData("""{"required":["metadata","spec"],"properties":{"metadata":{"type":"object"}}}""")]
    [InlineData("""{"required":["apiVersion","kind"]}""")]
    [InlineData("""{"minProperties":4}""")]
    [InlineData("""{"anyOf":[{"required":["metadata"]}]}""")]
    [InlineData("""{"properties":{"kind":{"type":"string","enum":["Thing"]}}}""")]
    [InlineData("""{"x-kubernetes-validations":[{"rule":"!has(self.metadata.generateName) && self.kind == 'Thing'"}]}""")]
    public void Object_that_satisfies_the_root_can_be_created_and_changed(string root)
    {
        CustomKind kind = Kind(root);

        Assert.Empty(DefinitionErrors(root));
        Assert.Empty(kind.ValidateCreate(Thing));
        Assert.Empty(kind.ValidateUpdate(Thing with { Content = new JsonObject { ["spec"] = new JsonObject { ["a"] = 1 } } }, Thing));
    }

    [Theory]
    [InlineData(ShortName, "metadata.name")]
    [InlineData("""{"required":["metadata","status"]}""", "status")]
    [InlineData("""{"maxProperties":3}""", "")]
    [InlineData("""{"properties":{"kind":{"type":"string","enum":["Other"]}}}""", "kind")]
    [InlineData("""{"properties":{"apiVersion":{"type":"string","maxLength":3}}}""", "apiVersion")]
    [InlineData("""
        {"properties":{"metadata":{"type":"object","properties":{
          "name":{"type":"string","x-kubernetes-validations":[{"rule":"self == 'other'"}]}}}}}
        """, "metadata.name")]
    public void Object_that_violates_the_root_is_refused(string root, string field) =>
        Assert.Equal(field, Assert.Single(Kind(root).ValidateCreate(Thing)).Field);

    [Fact]
    public void Stored_object_whose_name_violates_the_schema_can_still_be_changed() =>
        Assert.Empty(Kind(ShortName).ValidateUpdate(Thing with { Metadata = Thing.Metadata with { Finalizers = ["a.b/c"] } }, Thing));

    [Theory]
    [InlineData(KindDefault, "properties[kind].default")]
    [InlineData("""{"properties":{"apiVersion":{"type":"integer"}}}""", "properties[apiVersion].type")]
    [InlineData("""{"properties":{"metadata":{"type":"object","properties":{"name":{"type":"string","default":"a"}}}}}""",
        "properties[metadata].properties[name].default")]
    public void Definition_cannot_redefine_the_fields_of_every_object(string root, string field) =>
        Assert.EndsWith(field, Assert.Single(DefinitionErrors(root)).Field, StringComparison.Ordinal);

    [Fact]
    public void Stored_definition_with_a_default_kind_can_be_changed_and_adds_no_second_kind()
    {
        CustomResourceDefinition stored = Definition(KindDefault);

        Assert.Empty(KindOf<CustomResourceDefinition>.Definition.ValidateUpdate(stored, stored));
        Assert.Null(((CustomObject)Kind(KindDefault).WithDefaults(Thing))["kind"]);
    }

    private static IReadOnlyList<StatusCause> DefinitionErrors(string root) =>
        KindOf<CustomResourceDefinition>.Definition.ValidateCreate(Definition(root));

    private static CustomKind Kind(string root) => Assert.Single(CustomKind.Of(Definition(root)));

    private static CustomResourceDefinition Definition(string root)
    {
        const string names = """{"plural":"things","singular":"thing","kind":"Thing","listKind":"ThingList"}""";
        JsonNode schema = JsonNode.Parse(root)!;
        schema["type"] = "object";
        return BodyReader.Read<CustomResourceDefinition>(Encoding.UTF8.GetBytes($$"""
            {"metadata":{"name":"things.example.com","resourceVersion":"1"},
             "spec":{"group":"example.com","scope":"Cluster","names":{{names}},
               "versions":[{"name":"v1","served":true,"storage":true,"schema":{"openAPIV3Schema":{{schema.ToJsonString()}} } }]},
             "status":{"acceptedNames":{{names}},"storedVersions":["v1"],"conditions":[{"type":"Established","status":"True"}]} }
            """), BodyFormat.Json, strict: true).Value!;
    }
}

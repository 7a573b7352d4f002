using System.Text;
using Xunit;
using static Hive.Objects.Tests.CustomSamples;

namespace Hive.Objects.Tests;

/// <summary>CustomResourceDefinitions get the verdicts and the defaults of Kubernetes.</summary>
public sealed class DefinitionValidationTests
{
    private const string Parts = """
        "text":{"type":"string","maxLength":100},"number":{"type":"integer"},
        "list":{"type":"array","maxItems":10,"items":{"type":"string","maxLength":20}},
        "map":{"type":"object","maxProperties":8,"additionalProperties":{"type":"string","maxLength":30}}
        """;

    [Theory]
    [InlineData("""{"type":"string","pattern":"^[\\pL\\_]+$"}""")]
    [InlineData("""{"type":"array","items":{"type":"array","uniqueItems":false,"items":{"type":"string"}}}""")]
    [InlineData("""{"type":"object","anyOf":[{"properties":{"other":{"minLength":1}}}]}""")]
    [InlineData("""{"x-kubernetes-int-or-string":true,"allOf":[{"anyOf":[{"type":"integer"},{"type":"string"}]},{"minimum":1}]}""")]
    [InlineData("""{"type":"integer","default":1,"x-kubernetes-validations":[{"rule":"self >= oldSelf"}]}""")]
    public void Schema_is_accepted(string spec) => Assert.Empty(Definitions.ValidateCreate(Definition(spec)));

    [Theory]
    [InlineData("""{"type":"string","pattern":"\\u00e9"}""", "[spec].pattern")]
    [InlineData("""{"type":"integer","minimum":1,"default":0}""", "[spec].default")]
    [InlineData("""{"type":"object","default":{"other":1}}""", "[spec].default")]
    [InlineData("""{"type":"integer","default":0,"x-kubernetes-validations":[{"rule":"self > 0"}]}""", "[spec].default")]
    [InlineData("""{"type":"integer","default":0,"x-kubernetes-validations":[{"rule":"self != oldSelf"}]}""", "[spec].default")]
    [InlineData("""{"type":"integer","x-kubernetes-validations":[{"rule":"true","reason":"Other"}]}""", "[0].reason")]
    [InlineData("""{"type":"string","x-kubernetes-validations":[{"rule":"cel.bind(a, true, a)"}]}""", "[0].rule")]
    [InlineData("""{"x-kubernetes-preserve-unknown-fields":true,"x-kubernetes-validations":[{"rule":"true"}]}""", "-validations")]
    [InlineData("""{"type":"array","x-kubernetes-list-type":"set","items":{"type":"object"}}""", "items.x-kubernetes-map-type")]
    [InlineData("""{"type":"array","x-kubernetes-list-type":"set","items":{"type":"string","nullable":true}}""", "items.nullable")]
    [InlineData("""{"type":"object","x-kubernetes-embedded-resource":true,"properties":{"kind":{"type":"integer"}}}""", "[kind].type")]
    [InlineData("""{"type":"array","items":{"type":5}}""", "openAPIV3Schema")]
    public void Schema_is_refused(string spec, string field) => AssertRefused(Definition(spec), field);

    [Theory]
    [InlineData("""{"deprecationWarning":"old"}""", "deprecationWarning")]
    [InlineData("""{"deprecated":true,"deprecationWarning":"a\nb"}""", "deprecationWarning")]
    [InlineData("""{"subresources":{"scale":{"specReplicasPath":".size","statusReplicasPath":".status.size"}}}""", "specReplicasPath")]
    [InlineData("""{"additionalPrinterColumns":[{"name":"A","type":"text","jsonPath":".a"}]}""", "[0].type")]
    [InlineData("""{"additionalPrinterColumns":[{"name":"A","type":"string","jsonPath":"a"}]}""", "[0].jsonPath")]
    [InlineData("""{"selectableFields":[{"jsonPath":".spec"}]}""", "[0].jsonPath")]
    [InlineData("""{"selectableFields":[{"jsonPath":".other"}]}""", "[0].jsonPath")]
    [InlineData("""{"subresources":{"status":{}},"schema":{"openAPIV3Schema":{"anyOf":[{"required":["spec"]}]}}}""", "openAPIV3Schema")]
    [InlineData("""{"schema":{"openAPIV3Schema":{"anyOf":[{"properties":{"other":{}}}]}}}""", "properties[other]")]
    [InlineData("""{"schema":{"openAPIV3Schema":{"nullable":true}}}""", "nullable")]
    public void Version_is_refused(string version, string field) => AssertRefused(Definition(version: version), field);

    [Theory]
    [InlineData("""{"spec":{"scope":"Global"}}""", "spec.scope")]
    [InlineData("""{"spec":{"names":{"singular":"A thing"}}}""", "singular")]
    [InlineData("""{"spec":{"names":{"shortNames":["T"]}}}""", "shortNames[0]")]
    [InlineData("""{"spec":{"preserveUnknownFields":true}}""", "preserveUnknownFields")]
    [InlineData("""{"metadata":{"name":"things.a.k8s.io"},"spec":{"group":"a.k8s.io"}}""", "[api-approved.kubernetes.io]")]
    public void Definition_is_refused(string whole, string field) => AssertRefused(Definition(whole: whole), field);

    /// <summary>The factors are those that kube-apiserver 1.33.4 reports for two million values.</summary>
    [Theory]
    [InlineData("self.number > 0 && self.number < 9", "1.200000")]
    [InlineData("has(self.text) && self.text.matches('^[a-z]+$')", "17.0")]
    [InlineData("cidr(self.text).containsIP(self.text)", "17.6")]
    [InlineData("self.?text.optMap(x, x.size() > 1).orValue(true)", "4.2")]
    [InlineData("self.list.transformList(i, v, v).size() > 0 && self.map.transformMap(k, v, 1).size() > 0", "40.8")]
    [InlineData("self.list.all(x, self.list.exists_one(y, x == y))", "more than 100")]
    public void Rule_that_can_cost_too_much_is_refused_until_its_values_are_limited(string rule, string factor)
    {
        string error = Definitions.ValidateCreate(Repeated(rule, 2_000_000))[0].Message;

        Assert.Contains($"estimated rule cost exceeds budget by factor of {factor}x", error, StringComparison.Ordinal);
        Assert.Empty(Definitions.ValidateCreate(Repeated(rule, 1000)));
    }

    [Fact]
    public void Stored_definition_that_is_now_refused_is_served_with_its_rules()
    {
        CustomResourceDefinition stored = Definition("""
            {"type":"array","items":{"type":"string","pattern":"^\\u0031"},
             "x-kubernetes-validations":[{"rule":"self.all(a, self.all(b, semver(a) == semver(b)))"}]}
            """);
        CustomKind kind = Assert.Single(Served(stored));

        Assert.NotEmpty(Definitions.ValidateCreate(stored));
        Assert.Empty(kind.ValidateCreate(Thing(kind, """["1.0.0","1.0.0+build"]""")));
        Assert.Single(kind.ValidateCreate(Thing(kind, """["1.0.0","1.0.0-rc.1"]""")));
        Assert.Single(kind.ValidateCreate(Thing(kind, """["2.0.0"]""")));
    }

    [Fact]
    public void Write_that_selects_a_storage_version_records_it()
    {
        CustomResourceDefinition first = Definition();
        CustomResourceDefinitionVersion old = first.Spec.Versions[0];
        CustomResourceDefinition next =
            first with { Spec = first.Spec with { Versions = [old with { Storage = false }, old with { Name = "v2" }] } };

        Assert.Equal(["v1"], first.Status.StoredVersions);
        Assert.Equal(["v1", "v2"], ((CustomResourceDefinition)Definitions.PrepareForUpdate(next, first)).Status.StoredVersions);
    }

    [Fact]
    public void Other_spelling_of_the_same_schema_keeps_the_generation()
    {
        CustomResourceDefinition first = Definition("""{"type":"array","items":{"type":"object","default":{"a":1,"b":2}}}""");
        CustomResourceDefinition same =
            Definition("""{"type":"array","items":{"default":{"b":2,"a":1},"nullable":false,"type":"object"}}""");

        Assert.Equal(1, Definitions.PrepareForUpdate(same, first).Metadata.Generation);
    }

    [Fact]
    public void Large_bound_is_written_without_an_exponent() => Assert.Contains("\"maximum\":9223372036854775000",
        Encoding.UTF8.GetString(HiveJson.Write(Definition("""{"type":"integer","maximum":9223372036854775000}"""))),
            StringComparison.Ordinal);

    [Fact]
    public void Service_of_a_conversion_webhook_gets_port_443() => Assert.Equal(443, Definition(whole: """
        {"spec":{"conversion":{"strategy":"Webhook","webhook":{"clientConfig":{"service":{"namespace":"a","name":"b"}}}}}}
        """).Spec.Conversion!.Webhook!.ClientConfig!.Service!.Port);

    [Theory]
    [InlineData("v1beta1", "example.com/v1beta1 Thing is deprecated; use example.com/v1 Thing")]
    [InlineData("v2", "example.com/v2 Thing is deprecated")]
    public void Warning_about_a_deprecated_version_names_a_newer_one(string name, string warning)
    {
        CustomResourceDefinition definition = Definition();
        CustomResourceDefinitionVersion current = definition.Spec.Versions[0];
        CustomResourceDefinitionVersion deprecated = current with { Name = name, Storage = false, Deprecated = true };

        IReadOnlyList<CustomKind> kinds = Served(definition with { Spec = definition.Spec with { Versions = [current, deprecated] } });

        Assert.Equal(warning, kinds.Single(kind => kind.Version == name).DeprecationWarning);
    }

    private static CustomResourceDefinition Repeated(string rule, int count) => Definition($$"""
        {"type":"object","maxProperties":{{count}},
         "additionalProperties":{"type":"object","properties":{ {{Parts}} },"x-kubernetes-validations":[{"rule":"{{rule}}"}]} }
        """);

    private static void AssertRefused(CustomResourceDefinition definition, string field) =>
        Assert.EndsWith(field, Assert.Single(Definitions.ValidateCreate(definition)).Field, StringComparison.Ordinal);
}

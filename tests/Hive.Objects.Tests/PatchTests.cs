using System.Text;
using System.Text.Json.Nodes;
using Xunit;

namespace Hive.Objects.Tests;

public class PatchTests
{
    [Theory]
    [InlineData("{\"a\":\"b\"}", "{\"a\":\"c\"}", "{\"a\":\"c\"}")]
    [InlineData("{\"a\":\"b\",\"b\":\"c\"}", "{\"a\":null}", "{\"b\":\"c\"}")]
    [InlineData("{\"a\":[\"b\"]}", "{\"a\":\"c\"}", "{\"a\":\"c\"}")]
    [InlineData("{\"a\":\"c\"}", "{\"a\":[\"b\"]}", "{\"a\":[\"b\"]}")]
    [InlineData("{\"a\":{\"b\":\"c\"}}", "{\"a\":{\"b\":\"d\",\"c\":null}}", "{\"a\":{\"b\":\"d\"}}")]
    [InlineData("{\"a\":[1,2]}", "{\"a\":[1,null]}", "{\"a\":[1,null]}")]
    [InlineData("{}", "{\"a\":{\"bb\":{\"ccc\":null}}}", "{\"a\":{\"bb\":{}}}")]
    public void Merge_patch_passes_the_examples_of_its_RFC(string document, string patch, string expected) =>
        Expect(MergePatch.Apply(Node(document), Bytes(patch)), expected);

    [Theory]
    [InlineData("{\"a\":1}", "[{\"op\":\"add\",\"path\":\"/b\",\"value\":2}]", "{\"a\":1,\"b\":2}")]
    [InlineData("{\"a\":[1,3]}", "[{\"op\":\"add\",\"path\":\"/a/1\",\"value\":2},{\"op\":\"add\",\"path\":\"/a/-\",\"value\":4}]",
        "{\"a\":[1,2,3,4]}")]
    [InlineData("{\"a\":1,\"b\":2}", "[{\"op\":\"remove\",\"path\":\"/a\"}]", "{\"b\":2}")]
    [InlineData("{\"a\":[1,2,3]}", "[{\"op\":\"replace\",\"path\":\"/a/1\",\"value\":9}]", "{\"a\":[1,9,3]}")]
    [InlineData("{\"a\":{\"b\":1}}", "[{\"op\":\"move\",\"from\":\"/a/b\",\"path\":\"/c\"}]", "{\"a\":{},\"c\":1}")]
    [InlineData("{\"a\":{\"b\":1}}", "[{\"op\":\"copy\",\"from\":\"/a\",\"path\":\"/c\"}]", "{\"a\":{\"b\":1},\"c\":{\"b\":1}}")]
    [InlineData("{\"a/b\":1,\"c~d\":2}",
        "[{\"op\":\"test\",\"path\":\"/a~1b\",\"value\":1},{\"op\":\"replace\",\"path\":\"/c~0d\",\"value\":3}]", "{\"a/b\":1,\"c~d\":3}")]
    public void Json_patch_applies_every_operation(string document, string patch, string expected) =>
        Expect(JsonPatch.Apply(Node(document), Bytes(patch)), expected);

    [Fact]
    public void Merge_patch_with_half_a_surrogate_pair_is_malformed() =>
        Assert.Equal(PatchFailure.Malformed, MergePatch.Apply(Node("{}"), Bytes("{\"a\":\"\\ud800\"}")).Failure);

    [Theory]
    [InlineData("{}", "{}", PatchFailure.Malformed)]
    [InlineData("{}", "[{\"op\":\"jump\",\"path\":\"/a\"}]", PatchFailure.Malformed)]
    [InlineData("{}", "[{\"op\":\"add\",\"path\":\"a\",\"value\":1}]", PatchFailure.Malformed)]
    [InlineData("{\"a\":1}", "[{\"op\":\"test\",\"path\":\"/a\",\"value\":2}]", PatchFailure.DoesNotApply)]
    [InlineData("{\"a\":1}", "[{\"op\":\"remove\",\"path\":\"/b\"}]", PatchFailure.DoesNotApply)]
    [InlineData("{\"a\":1}", "[{\"op\":\"add\",\"path\":\"/b/c\",\"value\":1}]", PatchFailure.DoesNotApply)]
    [InlineData("{\"a\":[]}", "[{\"op\":\"add\",\"path\":\"/a/01\",\"value\":1}]", PatchFailure.DoesNotApply)]
    [InlineData("{\"a\":[1]}", "[{\"op\":\"replace\",\"path\":\"/a/1\",\"value\":1}]", PatchFailure.DoesNotApply)]
    [InlineData("{\"a\":1}", "[{\"op\":\"remove\",\"path\":\"\"}]", PatchFailure.DoesNotApply)]
    [InlineData("{\"a\":{}}", "[{\"op\":\"move\",\"from\":\"/a\",\"path\":\"/a/b\"}]", PatchFailure.DoesNotApply)]
    [InlineData("{}", "[", PatchFailure.Malformed)]
    public void Json_patch_distinguishes_malformed_from_not_applicable(string document, string patch, PatchFailure failure)
    {
        var given = Node(document);
        Assert.Equal(failure, JsonPatch.Apply(given, Bytes(patch)).Failure);
        TestData.SameJson(document, given.ToJsonString());
    }

    [Fact]
    public void Containers_are_merged_by_name() => Strategic<Deployment>(
        """{"spec":{"template":{"spec":{"containers":[{"name":"a","image":"a:1","env":[{"name":"X","value":"1"}]},{"name":"b","image":"b:1"}]}}}}""",
        """{"spec":{"template":{"spec":{"$setElementOrder/containers":[{"name":"a"},{"name":"b"}],"containers":[{"name":"a","image":"a:2"}]}}}}""",
        """{"spec":{"template":{"spec":{"containers":[{"name":"a","image":"a:2","env":[{"name":"X","value":"1"}]},{"name":"b","image":"b:1"}]}}}}""");

    [Fact]
    public void New_list_keeps_one_port_number_for_TCP_and_UDP()
    {
        const string Added = """
            {"spec":{"containers":[{"name":"a","ports":[{"containerPort":53,"protocol":"TCP"},{"containerPort":53,"protocol":"UDP"}]}]}}
            """;
        Strategic<Pod>("""{"spec":{"containers":[{"name":"a"}]}}""", Added, Added);
    }

    [Fact]
    public void Apply_that_drops_one_of_two_items_with_the_same_key_removes_both_as_kubectl_does()
    {
        static JsonObject Account(string secrets) => Node($$"""{"secrets":[{{secrets}}]}""").AsObject();
        JsonObject both = Account("""{"name":"a"},{"name":"a"}""");
        JsonObject patch =
            ThreeWayPatch.Strategic(both, Account("""{"name":"a","uid":"1"}"""), both, TypeSchema.Of(typeof(ServiceAccount)));
        TestData.SameJson("""[{"name":"a","$patch":"delete"}]""", patch["secrets"]!.ToJsonString());
    }

    [Theory]
    [InlineData("""["b","a"]""", """["a","b"]""", false)]
    [InlineData("""["a","b"]""", """["b","a"]""", true)]
    public void Apply_reorders_scalars_only_where_kubectl_does(string live, string wanted, bool reorders)
    {
        static JsonObject Map(string finalizers) => Node($$$"""{"metadata":{"finalizers":{{{finalizers}}}}}""").AsObject();
        Assert.Equal(reorders, ThreeWayPatch.Strategic(Map(live), Map(wanted), Map(live), TypeSchema.Of(typeof(ConfigMap))).Count > 0);
    }

    [Fact]
    public void An_element_is_deleted_by_its_key() => Strategic<Pod>(
        """{"spec":{"containers":[{"name":"a"},{"name":"b"}]}}""",
        """{"spec":{"containers":[{"$patch":"delete","name":"a"}]}}""",
        """{"spec":{"containers":[{"name":"b"}]}}""");

    [Fact]
    public void List_is_replaced_by_a_directive() => Strategic<Pod>(
        """{"spec":{"containers":[{"name":"a"},{"name":"b"}]}}""",
        """{"spec":{"containers":[{"$patch":"replace"},{"name":"c"}]}}""",
        """{"spec":{"containers":[{"name":"c"}]}}""");

    [Fact]
    public void Object_is_replaced_by_a_directive() => Strategic<Service>(
        """{"spec":{"selector":{"a":"1","b":"2"}}}""",
        """{"spec":{"selector":{"$patch":"replace","c":"3"}}}""",
        """{"spec":{"selector":{"c":"3"}}}""");

    [Fact]
    public void RetainKeys_removes_the_other_fields_of_a_union() => Strategic<Deployment>(
        """{"spec":{"strategy":{"type":"RollingUpdate","rollingUpdate":{"maxSurge":1}}}}""",
        """{"spec":{"strategy":{"$retainKeys":["type"],"type":"Recreate"}}}""",
        """{"spec":{"strategy":{"type":"Recreate"}}}""");

    [Fact]
    public void New_element_comes_before_those_that_the_patch_does_not_name() => Strategic<Pod>(
        """{"spec":{"containers":[{"name":"a"},{"name":"b"}]}}""",
        """{"spec":{"containers":[{"name":"c"}]}}""",
        """{"spec":{"containers":[{"name":"c"},{"name":"a"},{"name":"b"}]}}""");

    [Fact]
    public void Selector_of_a_disruption_budget_is_replaced() => Strategic<PodDisruptionBudget>(
        """{"spec":{"selector":{"matchLabels":{"a":"1"}}}}""",
        """{"spec":{"selector":{"matchLabels":{"b":"2"}}}}""",
        """{"spec":{"selector":{"matchLabels":{"b":"2"}}}}""");

    [Fact]
    public void Json_patch_replaces_a_missing_key() =>
        Expect(JsonPatch.Apply(Node("""{"a":{}}"""), Bytes("""[{"op":"replace","path":"/a/b","value":1}]""")), """{"a":{"b":1}}""");

    [Fact]
    public void Single_values_of_primitive_lists_can_be_added_and_removed() => Strategic<Pod>(
        """{"metadata":{"finalizers":["a","b"]}}""",
        """{"metadata":{"$deleteFromPrimitiveList/finalizers":["a"],"finalizers":["c","b"]}}""",
        """{"metadata":{"finalizers":["c","b"]}}""");

    [Fact]
    public void Merged_list_has_the_order_of_the_client() => Strategic<Pod>(
        """{"spec":{"containers":[{"name":"server1"},{"name":"a"},{"name":"b"},{"name":"server2"}]}}""",
        """{"spec":{"$setElementOrder/containers":[{"name":"b"},{"name":"a"},{"name":"new"}],"containers":[{"name":"new","image":"n"}]}}""",
        """{"spec":{"containers":[{"name":"server1"},{"name":"b"},{"name":"a"},{"name":"new","image":"n"},{"name":"server2"}]}}""");

    [Fact]
    public void Ports_of_a_service_are_merged_by_number() => Strategic<Service>(
        """{"spec":{"ports":[{"name":"http","port":80,"nodePort":30080}]}}""",
        """{"spec":{"ports":[{"port":80,"targetPort":8080},{"name":"tls","port":443}]}}""",
        """{"spec":{"ports":[{"name":"http","port":80,"nodePort":30080,"targetPort":8080},{"name":"tls","port":443}]}}""");

    [Fact]
    public void Lists_without_a_merge_strategy_are_replaced() => Strategic<Pod>(
        """{"spec":{"containers":[{"name":"a","args":["1","2"]}],"tolerations":[{"key":"x"}]}}""",
        """{"spec":{"containers":[{"name":"a","args":["3"]}],"tolerations":null}}""",
        """{"spec":{"containers":[{"name":"a","args":["3"]}]}}""");

    [Fact]
    public void Unknown_fields_are_merged_as_plain_JSON() => Strategic<ConfigMap>(
        """{"data":{"a":"1"}}""",
        """{"data":{"a":null,"b":"2"},"metadata":{"labels":{"x":"y","z":null}}}""",
        """{"data":{"b":"2"},"metadata":{"labels":{"x":"y"}}}""");

    [Theory]
    [InlineData("""{"spec":{"containers":[{"image":"x"}]}}""", "does not contain declared merge key: name")]
    [InlineData("""{"spec":{"$patch":"explode"}}""", "unknown patch type found: explode")]
    [InlineData("""{"spec":{"$retainKeys":["a"],"nodeName":"b"}}""", "$retainKeys")]
    [InlineData("[]", "must be a JSON object")]
    [InlineData("""{"a":1,"a":2}""", "error decoding patch")]
    public void Invalid_directives_are_rejected(string patch, string error)
    {
        var outcome =
            StrategicMergePatch.Apply(Node("""{"spec":{"containers":[{"name":"a"}]}}"""), Bytes(patch), TypeSchema.Of(typeof(Pod)));
        Assert.Equal(PatchFailure.Malformed, outcome.Failure);
        Assert.Contains(error, outcome.Error, StringComparison.Ordinal);
    }

    private static void Strategic<T>(string document, string patch, string expected) =>
        Expect(StrategicMergePatch.Apply(Node(document), Bytes(patch), TypeSchema.Of(typeof(T))), expected);

    private static void Expect(PatchOutcome outcome, string expected)
    {
        Assert.True(outcome.Ok, outcome.Error);
        TestData.SameJson(expected, outcome.Value.ToJsonString());
    }

    private static JsonObject Node(string json) => (JsonObject)JsonNode.Parse(json)!;

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);
}

using System.Text.RegularExpressions;
using Hive.Drone.Features;
using Hive.Objects;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests.Reference;

/// <summary><c>docs/reference/pod-fields.md</c> agrees with the drone's table, and leaves out no field.</summary>
public sealed partial class PodFieldPageTests
{
    private readonly ReferencePage _page = new("pod-fields");

    [Fact]
    public void Runtimes_have_the_abilities_of_the_table() => _page.MustContain("runtimes", ReferencePage.Table(
        ["field", .. RuntimeAbilities.Columns.Select(column => column.Title)],
        FeatureTable.Rows.Select(string[] (row) =>
        [
            string.Join(", ", row.Fields.Split(", ").Select(field => $"`{field}`")),
            .. RuntimeAbilities.Columns.Select(column => Cell(column, row.Feature)),
        ])));

    [Theory]
    [InlineData(typeof(PodSpec))]
    [InlineData(typeof(PodSecurityContext))]
    [InlineData(typeof(Container))]
    [InlineData(typeof(EphemeralContainer))]
    [InlineData(typeof(SecurityContext))]
    [InlineData(typeof(ResourceRequirements))]
    [InlineData(typeof(ContainerPort))]
    [InlineData(typeof(VolumeMount))]
    [InlineData(typeof(Objects.Probe))]
    [InlineData(typeof(Lifecycle))]
    [InlineData(typeof(LifecycleHandler))]
    public void Each_field_has_a_row(Type part)
    {
        IEnumerable<string> named = _page.Rows.SelectMany(row => Word().Matches(row[0]).Select(word => word.Value));

        Assert.Empty(TypeSchema.Of(part).Fields.Select(field => field.Name).Except(named));
    }

    [Fact]
    public void Each_feature_of_the_node_has_a_row()
    {
        IEnumerable<string> named = new ReferencePage("node-features").Rows
            .SelectMany(row => Word().Matches(row[0]).Select(word => word.Value));

        Assert.Empty(KubeletFeatures.All.Select(feature => feature.Name).Except(named));
    }

    private static string Cell(RuntimeAbilities column, PodFeatures feature)
    {
        string otherwise = column.Warned.HasFlag(feature) ? "warns" : "waits";
        return column.Missing.HasFlag(feature) ? $"**{otherwise}**" : column.Conditional.HasFlag(feature) ? $"yes, or {otherwise}" : "yes";
    }

    [GeneratedRegex(@"\w+")]
    private static partial Regex Word();
}

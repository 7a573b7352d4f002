using Hive.Commands.Applying;
using Hive.Compose;
using Hive.Objects;
using Xunit;

namespace Hive.Tests.Composing;

/// <summary>Which version an apply takes if it builds nothing. The pushes are listed oldest first.</summary>
public sealed class ImageFactsTests
{
    private const string Plain = "web:latest", First = "web:latest-111111111111", Second = "web:latest-222222222222";

    [Theory]
    [InlineData(First, First, First, Second)]
    [InlineData(null, First, First, Plain)]
    [InlineData(Second, null, Plain, First, Second)]
    [InlineData(null, null, "web:latest-alpine")]
    public void The_last_build_runs_unless_its_name_was_pushed_later(string? expected, string? running, params string[] pushes)
    {
        PushedImage[] records = [.. pushes.Select(RecordOf)];

        Assert.Equal(expected, ImageFacts.FindLastBuild(new ImageBuild("web", ".", [], null), running, records));
    }

    private static PushedImage RecordOf(string image, int order) => new()
    {
        Metadata = new() { Name = PushedImages.RecordName(image)! },
        Spec = new() { Image = image, PushedAt = new Time(100 + order) },
    };
}

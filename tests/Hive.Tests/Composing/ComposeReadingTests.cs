using Xunit;

namespace Hive.Tests.Composing;

/// <summary><c>./test peers</c> checks that the values in <c>samples.txt</c> are those of Docker Compose.</summary>
public sealed class ComposeReadingTests
{
    public static TheoryData<string> Names => [.. SampleProject.Samples().Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void A_sample_is_read_as_by_Docker_Compose(string name)
    {
        (string text, string expected) = SampleProject.Samples()[name];

        Assert.Equal(expected, ConfigLines.Of(new SampleProject(text)));
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void A_damaged_sample_gives_objects_or_a_reason(string name)
    {
        string[] damage = ["", "[]", "{}", "null", "''", "[[a]]", "{a: {b: c}}", "-1", "a:b:c:d", "$", "\"\\0\"", "*a", "!reset", "9e99"];
        string text = SampleProject.Samples()[name].Text;
        var random = new Random(text.Length);
        for (int round = 0; round < 150; round++)
        {
            int start = text.LastIndexOfAny([' ', '[', '{', '='], random.Next(text.Length)) + 1;
            int end = text.IndexOfAny([',', ']', '}', '\n'], start);
            if (text.AsSpan(..start).EndsWith("--- ", StringComparison.Ordinal)) continue;
            var sample = new SampleProject(text[..start] + damage[random.Next(damage.Length)] + text[end..]);

            Assert.Equal(sample.Translate() is null, sample.Remarks.Stops);
        }
    }
}

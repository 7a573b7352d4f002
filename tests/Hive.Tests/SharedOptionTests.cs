using System.CommandLine;
using Hive.Configuration;
using Hive.Terminal;
using Xunit;

namespace Hive.Tests;

/// <summary>The same thing has the same option in all commands.</summary>
public sealed class SharedOptionTests
{
    [Theory]
    [InlineData("90", 90)]
    [InlineData("0.5", 0.5)]
    [InlineData("500ms", 0.5)]
    [InlineData("1.5m", 90)]
    [InlineData("1d1s", 86_401)]
    public void Timeout_takes_each_form(string text, double seconds) =>
        Assert.Equal(seconds, DurationText.Read(text, "--timeout", TimeSpan.FromSeconds(1)).TotalSeconds);

    [Theory]
    [InlineData("3")]
    [InlineData("-5s")]
    [InlineData("NaN")]
    [InlineData("")]
    public void Age_without_a_unit_or_below_zero_is_refused(string text) =>
        Assert.Contains("--age", Assert.Throws<UsageException>(() => DurationText.Read(text, "--age")).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("30", 30)]
    [InlineData("0", 0)]
    [InlineData("-1", -1)]
    [InlineData("0s", 0)]
    [InlineData("2m", 120)]
    [InlineData("500ms", 1)]
    public void Grace_period_takes_a_number_or_a_duration(string text, int seconds)
    {
        ParseResult parsed = HiveCommandLine.Create().Parse($"delete pod/a --grace-period {text}");

        Assert.Equal(seconds, DurationText.ReadWholeSeconds(parsed.GetValue<string>("--grace-period")!, "--grace-period"));
    }

    [Theory]
    [InlineData("soon")]
    [InlineData("-5s")]
    [InlineData("")]
    public void Grace_period_that_is_no_duration_is_refused(string text) =>
        Assert.Throws<UsageException>(() => DurationText.ReadWholeSeconds(text, "--grace-period"));

    [Theory]
    [InlineData("backup enable a --cacert ca.crt")]
    [InlineData("alert add webhook https://a --cacert ca.crt")]
    [InlineData("alert add webhook https://a --authority ca.crt")]
    public void File_of_a_CA_is_cacert_and_the_old_spelling_works(string line) =>
        Assert.Equal("ca.crt", HiveCommandLine.Create().Parse(line).GetValue<string>("--cacert"));

    [Theory]
    [InlineData("node drain a --timeout 10m")]
    [InlineData("node remove a --timeout 10m")]
    [InlineData("archive --to a --every 5s --keep 30d")]
    [InlineData("import --timeout 5m")]
    [InlineData("volume move a --node b")]
    [InlineData("volume failover a --node b")]
    [InlineData("volume load a b --node b")]
    [InlineData("backup restore node a --node b")]
    public void Command_has_the_shared_option(string line) => Assert.Empty(HiveCommandLine.Create().Parse(line).Errors);
}

using Hive.Objects.Yaml;
using Xunit;

namespace Hive.Objects.Tests;

public sealed class WrongWordTests
{
    [Fact]
    public void Escape_beyond_Unicode_is_an_error_of_the_text() =>
        Assert.NotNull(YamlReader.Read("a: \"\\UFFFFFFFF\"", new YamlBounds(1000, 50, 10_000)).Error);

    [Theory]
    [InlineData("mailto:ada@example.test")]
    [InlineData("<ada@example.test>")]
    [InlineData("ada@example.test,")]
    public void Contact_for_ACME_must_be_a_bare_address(string text)
    {
        Assert.NotNull(AcmeSettings.Email.Check(text));
        Assert.Null(AcmeSettings.Email.Check("ada@example.test"));
    }

    [Theory]
    [InlineData("https://ada:sesame@example.test")]
    [InlineData("docker.io=https://ada:sesame,sesame@example.test")]
    [InlineData("rest:https://ada:sesame@sesame@example.test/")]
    [InlineData("https://sesame@example.test")]
    public void No_setting_quotes_a_password(string text) =>
        Assert.All(SettingTable.All, setting => Assert.DoesNotContain("sesame", setting.Check(text) ?? "", StringComparison.Ordinal));
}

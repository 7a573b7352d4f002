using Xunit;

namespace Hive.Objects.Tests;

public sealed class AddressTextTests
{
    [Theory]
    [InlineData("10.9.8.7/24", "10.9.8.0/24")]
    [InlineData("010.0.0.0/08", "10.0.0.0/8")]
    [InlineData("0.0.0.0/0", "0.0.0.0/0")]
    [InlineData("2001:DB8::1/64", "2001:db8::/64")]
    [InlineData("::ffff:10.0.0.0/104", "10.0.0.0/8")]
    [InlineData("10/8", null)]
    [InlineData("192.168/16", null)]
    [InlineData("0x0a.0.0.0/8", null)]
    [InlineData("10.0.0.256/8", null)]
    [InlineData("10.0.0.0/33", null)]
    [InlineData("10.0.0.0", null)]
    [InlineData(" 10.0.0.0/8", null)]
    [InlineData("[fd00::]/8", null)]
    [InlineData("fe80::%1/64", null)]
    public void Range_has_four_decimal_parts_or_is_of_IPv6(string text, string? expected) =>
        Assert.Equal(expected, AddressText.Range(text)?.ToString());

    [Theory]
    [InlineData("[::1]:80")]
    [InlineData("fe80::1%1")]
    [InlineData("1.2.3.4:80")]
    public void Address_with_a_port_or_a_scope_is_invalid(string text) => Assert.NotNull(Names.Address(text));
}

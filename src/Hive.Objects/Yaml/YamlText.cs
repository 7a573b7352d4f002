namespace Hive.Objects.Yaml;

/// <summary>Decodes the body of a request. Unlike in a file, its comments too must have the right encoding.</summary>
public static class YamlText
{
    /// <summary>Null if a byte cannot be decoded.</summary>
    public static string? Decode(ReadOnlySpan<byte> bytes) => UserText.Decode(bytes) is { IsExact: true } read ? read.Text : null;
}

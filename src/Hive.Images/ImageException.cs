namespace Hive.Images;

/// <summary>An image, an archive or a registry's answer is not acceptable. The message is meant for users.</summary>
public sealed class ImageException(string message, Exception? inner = null) : IOException(message, inner)
{
    /// <summary>True if the line or the registry failed, so that a later attempt may succeed.</summary>
    internal bool IsPassing { get; init; }
}

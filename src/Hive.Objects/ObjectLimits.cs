namespace Hive.Objects;

/// <summary>Limits for input from clients.</summary>
public static class ObjectLimits
{
    /// <summary>
    /// Maximum nesting of a request body and of a patched document. The built-in kinds need less
    /// than 20 levels; schemas of custom resources need more. .NET cannot catch a stack overflow,
    /// so every recursive reader, writer and comparer relies on this limit.
    /// </summary>
    public const int Depth = 96;

    /// <summary>Maximum nesting within metadata, so that the deepest object can be sent back with its <c>managedFields</c>.</summary>
    public const int MetadataDepth = Depth + 5;

    /// <summary>
    /// Maximum nesting of JSON that Hive reads and writes itself. It is higher than
    /// <see cref="Depth"/>, because <c>managedFields</c> repeats an object's paths four levels
    /// further down.
    /// </summary>
    public const int StoredDepth = Depth + 32;

    /// <summary>
    /// Maximum nesting of protobuf messages. A message in a list corresponds to two levels of JSON.
    /// </summary>
    public const int ProtobufDepth = Depth / 2;

    /// <summary>Maximum unknown and duplicate fields that one decoding error lists.</summary>
    public const int StrictProblems = 64;

    /// <summary>Maximum operations in one JSON patch.</summary>
    public const int JsonPatchOperations = 10_000;

    /// <summary>
    /// Maximum bytes that all copy operations of one JSON patch may add: the size of the largest
    /// body. Without this limit, 20 small operations could double a document 20 times.
    /// </summary>
    public const int JsonPatchCopiedBytes = 3 * 1024 * 1024;

    /// <summary>
    /// Maximum elements that one JSON patch may move or measure. Removing an element from a large
    /// list or object moves all elements after it.
    /// </summary>
    public const long JsonPatchSteps = 8_000_000;

    /// <summary>
    /// Maximum causes in one validation error. Without this limit the response to an invalid body
    /// could be many times larger than the body.
    /// </summary>
    public const int ReportedCauses = 128;

    /// <summary>Maximum total size of the annotations of one object: 256 KiB.</summary>
    public const int AnnotationBytes = 256 * 1024;

    /// <summary>Maximum total size of the data of one ConfigMap or Secret: 1 MiB.</summary>
    public const int DataBytes = 1024 * 1024;

    /// <summary>Maximum size of a PEM text that validation parses. The search for its blocks takes quadratic time.</summary>
    internal const int PemBytes = 64 * 1024;
}

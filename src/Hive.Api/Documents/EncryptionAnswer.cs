namespace Hive.Api.Documents;

/// <summary>
/// The encryption keys of one queen, and the number of objects that use each. The empty name stands
/// for objects that are not encrypted.
/// </summary>
/// <param name="Members">Number of members in the cluster. All of them must have a key before one
/// encrypts with it.</param>
public sealed record EncryptionAnswer(string? Writing, IReadOnlyList<string> Keys, SortedDictionary<string, int> Objects, int Members);

public sealed record EncryptionKeyBody(string? Name, string? Key);

public sealed record RewriteAnswer(int Rewritten, int Left);

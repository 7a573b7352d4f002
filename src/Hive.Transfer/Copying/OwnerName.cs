using System.Text.Json.Nodes;

namespace Hive.Transfer.Copying;

/// <summary>A reference to an owner. Users write these, so a UID alone does not show that two of them mean the same object.</summary>
/// <param name="Namespace">That of the dependent.</param>
internal readonly record struct OwnerName(string Namespace, string ApiVersion, string Kind, string Name, string Uid)
{
    private const int LongestName = 1024;

    /// <summary>False if no object has such a name. In a path, it could name something else.</summary>
    public bool IsPossible => Name is not ("" or "." or "..") && Name.Length <= LongestName && !Name.AsSpan().ContainsAny("/%\0");

    public static OwnerName Of(JsonObject reference, SavedObject dependent) =>
        new(dependent.Namespace, $"{reference["apiVersion"]}", $"{reference["kind"]}", $"{reference["name"]}", $"{reference["uid"]}");
}

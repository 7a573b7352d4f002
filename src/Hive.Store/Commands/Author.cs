using System.Text;

namespace Hive.Store;

/// <summary>Who made a write. The log carries it to every member, but it is no part of the state.</summary>
public sealed class Author : IEquatable<Author>
{
    /// <summary>The first level that can read a command with an author.</summary>
    public const FormatLevel Level = FormatLevel.Authors;

    /// <summary>Longer names are cut.</summary>
    public const int LongestName = 256;

    /// <summary>The controllers, and the API server itself.</summary>
    public static readonly Author Hive = new(default, default);

    internal Author(ReadOnlyMemory<byte> user, ReadOnlyMemory<byte> program) => (EncodedUser, EncodedProgram) = (user, program);

    public string User => Encoding.UTF8.GetString(EncodedUser.Span);

    /// <summary>The client that the user wrote with, such as <c>kubectl-patch</c>.</summary>
    public string Program => Encoding.UTF8.GetString(EncodedProgram.Span);

    public bool IsHive => EncodedUser.IsEmpty;

    internal ReadOnlyMemory<byte> EncodedUser { get; }

    internal ReadOnlyMemory<byte> EncodedProgram { get; }

    public static Author Of(string user, string program) => new(Encode(user), Encode(program));

    public bool Equals(Author? other) =>
        other is not null && EncodedUser.Span.SequenceEqual(other.EncodedUser.Span)
        && EncodedProgram.Span.SequenceEqual(other.EncodedProgram.Span);

    public override bool Equals(object? obj) => Equals(obj as Author);

    public override int GetHashCode() => EncodedUser.Length;

    public override string ToString() => IsHive ? "Hive" : $"{User} ({Program})";

    private static byte[] Encode(string name) => Encoding.UTF8.GetBytes(name[..Math.Min(name.Length, LongestName)]);
}

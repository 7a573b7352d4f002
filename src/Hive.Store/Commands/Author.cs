using System.Text;

namespace Hive.Store;

/// <summary>Who made a write. The log carries it to every member, but it is no part of the state.</summary>
public sealed class Author : IEquatable<Author>
{
    /// <summary>The first level that can read a command with an author.</summary>
    public const FormatLevel Level = FormatLevel.Authors;

    /// <summary>The first level at which no member shows the id of a change as a part of the program's name.</summary>
    public const FormatLevel ChangeIdLevel = FormatLevel.Histories;

    public const int LongestChangeId = 64;

    /// <summary>Longer names are cut.</summary>
    public const int LongestName = 256;

    /// <summary>The id of a change follows the program after this character, in the log and in the timeline.</summary>
    public const char IdSeparator = '\n';

    /// <summary>The controllers, and the API server itself.</summary>
    public static readonly Author Hive = new(default, default);

    internal Author(ReadOnlyMemory<byte> user, ReadOnlyMemory<byte> program) => (EncodedUser, EncodedProgram) = (user, program);

    public string User => Encoding.UTF8.GetString(EncodedUser.Span);

    /// <summary>The client that the user wrote with, such as <c>kubectl-patch</c>.</summary>
    public string Program => Encoding.UTF8.GetString(EncodedProgram.Span).Split(IdSeparator)[0];

    /// <summary>The id that the client has sent with all writes of one command. Empty if it has sent none.</summary>
    public string ChangeId => Encoding.UTF8.GetString(EncodedProgram.Span).Split(IdSeparator) is [_, var id] ? id : "";

    public bool IsHive => EncodedUser.IsEmpty;

    internal ReadOnlyMemory<byte> EncodedUser { get; }

    internal ReadOnlyMemory<byte> EncodedProgram { get; }

    /// <param name="changeId">It is ignored unless it has only letters, digits and dashes.</param>
    public static Author Of(string user, string program, string changeId = "")
    {
        byte[] name = Encode(program.Replace(IdSeparator, ' '));
        bool hasId = changeId.Length is > 0 and <= LongestChangeId && changeId.All(one => char.IsAsciiLetterOrDigit(one) || one == '-');
        return new(Encode(user), hasId ? (byte[])[.. name, (byte)IdSeparator, .. Encode(changeId)] : name);
    }

    public bool Equals(Author? other) =>
        other is not null && EncodedUser.Span.SequenceEqual(other.EncodedUser.Span)
        && EncodedProgram.Span.SequenceEqual(other.EncodedProgram.Span);

    public override bool Equals(object? obj) => Equals(obj as Author);

    public override int GetHashCode() => EncodedUser.Length;

    public override string ToString() => IsHive ? "Hive" : $"{User} ({Program})";

    private static byte[] Encode(string name) => Encoding.UTF8.GetBytes(name[..Math.Min(name.Length, LongestName)]);
}

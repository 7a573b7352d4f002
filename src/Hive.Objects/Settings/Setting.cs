using System.Diagnostics.CodeAnalysis;

namespace Hive.Objects;

/// <summary>One setting of a cluster. <see cref="SettingTable"/> lists all of them.</summary>
/// <param name="Default">The value as a user would write it.</param>
/// <param name="Expected">The allowed values, for errors and for the reference page.</param>
/// <param name="Description">The text of the reference page.</param>
public abstract record Setting(string Name, string Default, string Expected, string Description)
{
    /// <summary>True if drones carry the setting out. Those of release 0.1.0 do not.</summary>
    public bool IsForDrones { get; init; }

    /// <summary>Why the text is not a value of this setting. Null if it is one.</summary>
    public virtual string? Check(string text) => TryRead(text, out _) ? null : $"{Name} cannot be \"{text}\"; it needs {Expected}";

    internal abstract bool TryRead(string text, [NotNullWhen(true)] out object? value);
}

/// <summary>Converts the text of a setting. False if the text is not allowed.</summary>
public delegate bool SettingParser<T>(string text, [MaybeNullWhen(false)] out T value);

/// <inheritdoc/>
public record Setting<T>(string Name, string Default, string Expected, string Description, SettingParser<T> Parse)
    : Setting(Name, Default, Expected, Description) where T : notnull
{
    internal override bool TryRead(string text, [NotNullWhen(true)] out object? value)
    {
        value = Parse(text, out T? parsed) ? parsed : null;
        return value is not null;
    }
}

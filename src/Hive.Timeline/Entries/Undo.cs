using System.Text.Json.Nodes;

namespace Hive.Timeline;

/// <summary>The way back from a change: an object gets the state that it had at a revision.</summary>
/// <param name="Revision">The last revision before the change.</param>
/// <param name="IsDeleted">The change was the object's deletion.</param>
public sealed record Undo(ObjectName Target, long Revision, bool IsDeleted = false)
{
    /// <summary>The number of the change, if the command takes all of it back. The target is then one of its objects.</summary>
    public long? Change { get; init; }

    /// <summary>An undo that is read from an answer has the server's command, and an empty target.</summary>
    public string Command
    {
        get => field ?? (Change is { } number ? Timeline.Change.CommandFor(number)
            : IsDeleted ? ShellCommand.Of($"hive undelete {WordsOf(Target)}").ToString()
            : ShellCommand.Of($"hive rollback {WordsOf(Target)} --to {Revision} {Scope}").ToString());
        init;
    }

    /// <summary>The rollback of a namespace would otherwise take back all later changes in it too.</summary>
    private ShellCommand Scope =>
        Target is { Group: "", Resource: "namespaces" } ? ShellCommand.Of($"--without-content") : ShellCommand.None;

    /// <summary>The words that name an object for hive and kubectl.</summary>
    public static ShellCommand WordsOf(ObjectName name) =>
        name.Namespace.Length == 0 ? ShellCommand.Of($"{name}") : ShellCommand.Of($"-n {name.Namespace} {name}");

    /// <summary>The form in the answers of the API server.</summary>
    public JsonObject ToJson()
    {
        var json = new JsonObject { ["command"] = Command, ["path"] = Target.Path, ["revision"] = Revision };
        if (Change is { } number) json["change"] = number;
        return json;
    }
}

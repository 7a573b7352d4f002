using System.Collections.Immutable;
using Hive.Objects;
using Microsoft.AspNetCore.Http;

namespace Hive.Drone.Serving.Streams;

/// <summary>The options of an exec or attach request.</summary>
internal sealed record CommandOptions(ImmutableArray<string> Command, bool Input, bool Output, bool Errors, bool Terminal)
{
    /// <summary>Null with a reason if the request asks for no stream at all.</summary>
    public static CommandOptions? TryRead(IQueryCollection query, out string problem)
    {
        bool terminal = Flag("tty");
        // A terminal has one output for both.
        var options = new CommandOptions([.. query["command"].OfType<string>()], Flag("stdin"), Flag("stdout"),
            Flag("stderr") && !terminal, terminal);
        problem = options is { Input: false, Output: false, Errors: false } ? "you must specify at least 1 of stdin, stdout, stderr" : "";
        return problem.Length == 0 ? options : null;

        bool Flag(string name) => QueryFlag.IsSet(query[name]);
    }
}

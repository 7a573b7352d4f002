using System.CommandLine;
using Hive.Configuration;

namespace Hive.Installation;

/// <summary>
/// <c>hive completion bash|zsh|fish</c>: prints a script for command completion in the shell. The
/// script calls this program, which knows its own commands.
/// </summary>
internal static class ShellCompletion
{
    private static readonly Argument<string> Shell = new("shell") { Description = "bash, zsh or fish" };

    public static Command Create()
    {
        var command = new Command("completion", "Print the completion script for a shell, for example: source <(hive completion bash)")
        {
            Shell,
        };
        Shell.AcceptOnlyFromAmong("bash", "zsh", "fish");
        command.SetAction(parsed => Console.Write(Script(parsed.GetValue(Shell) ?? "")));
        return command;
    }

    /// <summary>
    /// The command that the scripts call. Prints the possible words at a position of a command
    /// line.
    /// </summary>
    public static Command CreateAnswer()
    {
        var position = new Option<int?>("--position") { Description = "Position of the cursor (default: the end)" };
        var line = new Argument<string>("line") { Description = "The command line" };
        var command = new Command("complete", "Print the possible next words of a command line") { position, line };
        command.Hidden = true;
        command.SetAction(parsed =>
        {
            Command root = parsed.RootCommandResult.Command;
            foreach (string word in Answer(root, parsed.GetValue(line) ?? "", parsed.GetValue(position))) Console.WriteLine(word);
        });
        return command;
    }

    /// <summary>
    /// The possible words at a position of a line. The line starts with the program's name.
    /// </summary>
    public static IReadOnlyList<string> Answer(Command root, string line, int? position)
    {
        string typed = line[..Math.Clamp(position ?? line.Length, 0, line.Length)];
        int name = typed.IndexOf(' ', StringComparison.Ordinal);
        if (name < 0) return [];
        string words = typed[(name + 1)..].TrimStart();
        return [.. root.Parse(words).GetCompletions(words.Length).Select(completion => completion.Label)
            .Where(label => !label.StartsWith('/'))];
    }

    public static string Script(string shell) => shell switch
    {
        "bash" => """
            _hive() {
              local IFS=$'\n'
              COMPREPLY=($(compgen -W "$(hive complete --position "$COMP_POINT" -- "$COMP_LINE" 2>/dev/null)" -- "${COMP_WORDS[COMP_CWORD]}"))
            }
            complete -o default -F _hive hive

            """,
        "zsh" => """
            #compdef hive
            _hive() {
              local -a found
              found=("${(@f)$(hive complete -- "${(j: :)words[1,CURRENT]}" 2>/dev/null)}")
              compadd -- $found
            }
            # zsh runs this file at the first completion: it must answer then, too.
            if [ "${funcstack[1]}" = _hive ]; then _hive "$@"; else compdef _hive hive; fi

            """,
        "fish" => """
            complete -c hive -f -a '(hive complete -- (commandline -cp) 2>/dev/null)'

            """,
        _ => throw new UsageException($"there is no completion for {shell}; use bash, zsh or fish"),
    };
}

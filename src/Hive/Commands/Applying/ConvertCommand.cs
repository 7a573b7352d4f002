using System.CommandLine;
using Hive.Compose;
using Hive.Configuration;
using Hive.Context;
using Hive.Objects.Yaml;

namespace Hive.Commands.Applying;

/// <summary><c>hive convert -f compose.yaml</c>: prints the manifests of a Compose project. It needs no cluster.</summary>
internal static class ConvertCommand
{
    public static Command Create()
    {
        var files = new Option<string[]>("--filename", "-f")
        {
            Description = "Compose file, its folder, or - for standard input",
            Required = true,
            AllowMultipleArgumentsPerToken = true,
        };
        var command = new Command("convert", "Print the manifests of a Compose file, with secrets") { files, CommandContext.Namespace };
        GivenFiles.AddOptionsTo(command);
        command.SetAction((parsed, _) => ErrorEdge.RunAsync(() =>
        {
            ComposeInput project = GivenFiles.Read(parsed, parsed.GetValue(files) ?? []).Project
                ?? throw new UsageException("these are manifests already. A Compose file has the key services");
            Print(project.Translate());
            return Task.FromResult(0);
        }));
        return command;
    }

    private static void Print(Translation translation)
    {
        foreach (string step in ComposeApply.ClientSteps(translation))
        {
            Console.Error.WriteLine($"Warning: the manifests do not {step}");
        }
        Console.Write(string.Join("---\n", translation.Objects.Select(manifest => YamlWriter.Write(manifest.Document))));
    }
}

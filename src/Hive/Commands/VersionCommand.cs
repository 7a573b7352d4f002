using System.CommandLine;
using System.Text.Json.Nodes;
using Hive.Context;
using Hive.Etcd;
using Hive.Terminal;

namespace Hive.Commands;

/// <summary><c>hive version</c>: prints the version of this binary and of the APIs that it serves.</summary>
internal static class VersionCommand
{
    public static Command Create()
    {
        var form = new Option<string>("--output", "-o") { Description = "table, json or yaml", DefaultValueFactory = _ => "table" };
        var command = new Command("version", "Show the versions of Hive and of its APIs") { form };
        command.SetAction((parsed, cancellation) => ErrorEdge.RunAsync(() =>
        {
            var told = new JsonObject
            {
                ["hive"] = HiveVersion.Text,
                ["commit"] = HiveVersion.Commit,
                ["kubernetes"] = HiveVersion.Kubernetes,
                ["etcd"] = HiveVersion.Etcd,
                ["formatLevel"] = (int)FormatTable.Newest,
            };
            if (!Output.TryWrite(Output.ParseForm(parsed.GetValue(form) ?? "table"), told))
                Console.WriteLine($"hive {HiveRelease.Current}, serves Kubernetes {HiveVersion.Kubernetes} and etcd {HiveVersion.Etcd}");
            return Task.FromResult(0);
        }, cancellation));
        return command;
    }
}

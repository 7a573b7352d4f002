using System.CommandLine;
using System.Text.Json.Nodes;
using Hive.Client.Etcd;
using Hive.Configuration;
using Hive.Context;
using Hive.Terminal;

namespace Hive.Commands.Members;

/// <summary>
/// <c>hive member list|add|promote|remove|replace</c>: changes the members of a running cluster,
/// through any queen.
/// </summary>
internal static class MemberCommands
{
    private static readonly Argument<string> Who = new("member") { Description = "Name of the member, or its id from `hive member list`" };
    private static readonly Argument<string> Name = new("name") { Description = "Name of the new queen" };
    private static readonly Option<string> Peer = new("--peer")
    {
        Description = "ADDRESS:PORT where the other queens reach it",
        Required = true,
    };
    private static readonly Option<string> Etcd = new("--etcd")
    {
        Description = "ADDRESS:PORT where etcd clients reach it",
        Required = true,
    };
    private static readonly Option<string?> Api = new("--api")
    {
        Description = "ADDRESS:PORT where Kubernetes clients and drones reach it. Required, unless the cluster is only a store",
    };
    private static readonly Option<bool> Learner = new("--learner")
    {
        Description = "Add it as a learner, which has no vote until `hive member promote`",
    };
    private static readonly Option<bool> Wait = new("--wait") { Description = "Wait until it has caught up, and show the progress" };
    private static readonly Option<bool> Force = new("--force")
    {
        Description = "Remove it even if too few of the other members answer, or no other one serves drones",
    };
    private static readonly Option<string?> File = new("--cluster")
    {
        Description = "Cluster file (default: ./cluster.json if it belongs to the profile, otherwise the one next to the profile)",
    };
    private static readonly Option<string> Form = new("--output", "-o")
    {
        Description = "table, json or yaml",
        DefaultValueFactory = _ => "table",
    };

    public static Command Create() => new("member", "Show, add, replace and remove queens of a running cluster")
    {
        List(),
        Add(),
        Promote(),
        Remove(),
        Replace(),
    };

    private static Command List()
    {
        var command = new Command("list", "Show all members, the leader, and the progress of each") { File, Form };
        command.SetAction((parsed, cancellation) => RunAsync(parsed, async session =>
        {
            MemberTable table = await session.ReadAsync(cancellation);
            session.Print(new JsonObject { ["members"] = table.ToJson() }, table.Print);
            return 0;
        }));
        return command;
    }

    private static Command Add()
    {
        var command = new Command(
            "add", "Add a queen. Creates its certificate, adds it to the cluster file, and prints the command that starts it.\nIt gets its vote only when it has the complete log, so that the cluster never loses its quorum.")
        {
            Name, Peer, Etcd, Api, Learner, Wait, File, Form,
        };
        command.SetAction((parsed, cancellation) => RunAsync(parsed, async session =>
        {
            QueenEntry added = await session.AddAsync(NewQueen(parsed), parsed.GetValue(Learner), cancellation);
            if (parsed.GetValue(Wait)) await session.UntilCaughtUpAsync(added.Id.Value, votes: !parsed.GetValue(Learner), cancellation);
            return 0;
        }));
        return command;
    }

    private static Command Promote()
    {
        var command = new Command("promote", "Give a learner a vote as soon as it has caught up, and show the progress")
        {
            Who,
            File,
            Form,
        };
        command.SetAction((parsed, cancellation) => RunAsync(parsed, async session =>
        {
            EtcdMember member = (await session.ReadAsync(cancellation)).Find(parsed.GetValue(Who) ?? "");
            await session.PromoteAsync(member, cancellation);
            session.Print(new JsonObject { ["promoted"] = MemberTable.Id(member.Id) },
                output => output.WriteLine($"{MemberTable.Title(member)} votes now"));
            return 0;
        }));
        return command;
    }

    private static Command Remove()
    {
        var command = new Command("remove", "Remove a member permanently. If it runs, it ends by itself, and its id is never used again")
        {
            Who,
            Force,
            File,
            Form,
        };
        command.SetAction((parsed, cancellation) => RunAsync(parsed, async session =>
        {
            EtcdMember member = (await session.ReadAsync(cancellation)).Find(parsed.GetValue(Who) ?? "");
            await session.RemoveAsync(member, parsed.GetValue(Force), cancellation);
            session.Print(
                new JsonObject { ["removed"] = MemberTable.Id(member.Id) },
                output => output.WriteLine($"{MemberTable.Title(member)} is removed; its data folder can be deleted. "
                    + "A drone on its machine has a data folder of its own, which may hold volumes"));
            return 0;
        }));
        return command;
    }

    private static Command Replace()
    {
        var command = new Command(
            "replace", "Replace a queen. Adds the new one, waits until it has a vote, and then removes the old one.\nIf the command is interrupted, run it again to continue.")
        {
            Who, Name, Peer, Etcd, Api, Force, File, Form,
        };
        command.SetAction((parsed, cancellation) => RunAsync(parsed, async session =>
        {
            EtcdMember old = (await session.ReadAsync(cancellation)).Find(parsed.GetValue(Who) ?? "");
            QueenEntry added = await session.AddAsync(NewQueen(parsed), learner: false, cancellation);
            await session.UntilCaughtUpAsync(added.Id.Value, votes: true, cancellation);
            await session.RemoveAsync(old, parsed.GetValue(Force), cancellation);
            session.Tell($"{added.Name} has replaced {MemberTable.Title(old)}");
            return 0;
        }));
        return command;
    }

    private static QueenEntry NewQueen(ParseResult parsed) => new()
    {
        Name = parsed.GetValue(Name) ?? "",
        Peer = parsed.GetValue(Peer) ?? "",
        Etcd = parsed.GetValue(Etcd) ?? "",
        Api = parsed.GetValue(Api),
    };

    private static Task<int> RunAsync(ParseResult parsed, Func<MemberSession, Task<int>> command) =>
        CommandContext.RunOnStoreAsync(parsed, async context =>
        {
            using EtcdClient client = EtcdClient.Connect(context.Settings);
            return await command(new MemberSession(context, client, parsed.GetValue(File),
                Output.ParseForm(parsed.GetValue(Form) ?? "table")));
        });
}

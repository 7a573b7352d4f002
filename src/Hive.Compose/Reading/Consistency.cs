namespace Hive.Compose;

/// <summary>Checks that all that the services name exists.</summary>
internal static class Consistency
{
    public static void Check(Element document, Element service)
    {
        void Demand(string section, string name, Element user)
        {
            if (document[section]?.Has(name) == true) return;
            throw new ComposeException(user.Place, $"\"{name}\" is missing under the top-level key {section}");
        }

        if (service.Key.Length == 0 || !service.Key.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '_' or '-'))
        {
            throw service.Mistake("the name of a service may have letters, digits, dots, dashes and underscores");
        }
        if (service["image"]?.Text is null or "" && service["build"] is null) throw service.Mistake("needs image or build");
        if (service["network_mode"] is { } mode && service.EntriesOf("networks").Count > 0)
        {
            throw mode.Mistake("cannot be combined with networks");
        }
        foreach (Element network in service.EntriesOf("networks").Where(one => one.Key != "default"))
        {
            Demand("networks", network.Key, network);
        }
        foreach (Element mount in service.ItemsOf("volumes").Where(one => one.Require("type").Text == "volume"))
        {
            if (mount["source"] is { } source) Demand("volumes", source.Text, source);
        }
        string[] targets = [.. service.ItemsOf("volumes").Select(mount => mount.Require("target").Text)];
        foreach (Element folder in service.ItemsOf("tmpfs"))
        {
            if (targets.Contains(folder.Text.Split(':')[0])) throw folder.Mistake("a volume is mounted at the same path");
        }
        foreach (Element secret in service.ItemsOf("secrets")) Demand("secrets", secret.Require("source").Text, secret);
        foreach (Element config in service.ItemsOf("configs")) Demand("configs", config.Require("source").Text, config);
        foreach (Element needed in service.EntriesOf("depends_on").Where(one => one["required"].IsOn()))
        {
            if (!document.Require("services").Has(needed.Key)) throw needed.Mistake("there is no such service, or its profile is off");
        }
    }

    /// <summary>Sorts the services so that each one follows those that it depends on.</summary>
    public static List<string> StartOrder(Element services)
    {
        var order = new List<string>();
        List<Element> waiting = [.. services.Entries];
        bool CanStart(Element service) =>
            service.EntriesOf("depends_on").All(needed => order.Contains(needed.Key) || !services.Has(needed.Key));

        while (waiting.Count > 0)
        {
            string[] next = [.. waiting.Where(CanStart).Select(service => service.Key)];
            if (next.Length == 0) throw waiting[0].Require("depends_on").Mistake("the services wait for each other in a circle");
            order.AddRange(next);
            waiting.RemoveAll(service => next.Contains(service.Key));
        }
        return order;
    }
}
